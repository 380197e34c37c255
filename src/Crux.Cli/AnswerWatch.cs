using System.Globalization;
using Grpc.Core;

namespace Crux.Cli;

/// <summary>Asks a question every second, and shows the answer when it has changed: on a screen in place of the last, elsewhere below it.</summary>
internal sealed class AnswerWatch(CommandRun run, GlobalOptions options)
{
    private const string ClearScreen = "\e[H\e[J";

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>Ends with Ctrl-C, or with a refusal. A node that does not answer is reported, and asked again.</summary>
    public async Task<int> RunAsync(
        Func<CommandRun, CancellationToken, Task> answer,
        CancellationToken cancellationToken
    )
    {
        var terminal = run.Terminal;
        var isScreen = !run.IsJson && terminal.Width is not null && terminal.Variable("TERM") is not (null or "dumb");
        string? shown = null;
        while (await LookAsync(answer, cancellationToken) is { } text)
        {
            if (text != shown)
                terminal.Out.Write(
                    (
                        isScreen ? ClearScreen
                        : shown is null || run.IsJson ? ""
                        : "\n"
                    ) + text
                );
            shown = text;
            await Task.Delay(Period, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return ExitCode.Ok;
    }

    // The answer is collected first, so that half of one is never shown. Null after Ctrl-C.
    private async Task<string?> LookAsync(
        Func<CommandRun, CancellationToken, Task> answer,
        CancellationToken cancellationToken
    )
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var collected = new CommandRun(run.Terminal with { Out = text, Error = text }, options, run.Parsed);
        try
        {
            cancellationToken.ThrowIfCancellationRequested();
            await answer(collected, cancellationToken);
        }
        catch (Exception problem)
            when (problem is RpcException or OperationCanceledException && cancellationToken.IsCancellationRequested)
        {
            return null;
        }
        catch (RpcException problem)
            when (problem.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Internal)
        {
            text.GetStringBuilder().Clear();
            var (code, message) = run.Explain(problem);
            collected.Fail(code, message);
        }
        return text.ToString();
    }
}
