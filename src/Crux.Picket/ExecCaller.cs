using System.Runtime.CompilerServices;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Google.Protobuf;

namespace Crux.Picket;

/// <summary>The node's end of a command that the launcher runs inside an instance.</summary>
internal static class ExecCaller
{
    public static IAsyncEnumerable<ExecOutput> RunAsync(
        LauncherLink launcher,
        ExecCall command,
        IAsyncEnumerable<ReadOnlyMemory<byte>> input,
        CancellationToken cancellationToken
    )
    {
        var chunks = input
            .Where(chunk => !chunk.IsEmpty)
            .Select(chunk => new Request { Chunk = UnsafeByteOperations.UnsafeWrap(chunk) });
        return CallAsync(launcher, command, chunks, cancellationToken);
    }

    public static IAsyncEnumerable<ExecOutput> RunOnTerminalAsync(
        LauncherLink launcher,
        ExecCall command,
        IAsyncEnumerable<TerminalInput> input,
        CancellationToken cancellationToken
    )
    {
        var requests = input
            .Where(part => part.Resize is not null || !part.Keys.IsEmpty)
            .Select(part =>
                part.Resize is null ? new Request { Chunk = part.Keys } : new Request { Resize = part.Resize }
            );
        return CallAsync(launcher, command, requests, cancellationToken);
    }

    private static async IAsyncEnumerable<ExecOutput> CallAsync(
        LauncherLink launcher,
        ExecCall command,
        IAsyncEnumerable<Request> input,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        launcher.Demand();
        await using var call = await launcher.OpenAsync(new Request { Exec = command }, cancellationToken);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var sending = SendAsync(call, input, end.Token);
        try
        {
            for (var output = new ExecOutput(); !output.HasExitCode; )
            {
                var next = call.ReceiveAsync(end.Token);
                await await Task.WhenAny(next, sending);
                yield return output = (await next).Exec;
            }
        }
        finally
        {
            await end.CancelAsync();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task SendAsync(
        LauncherCall call,
        IAsyncEnumerable<Request> input,
        CancellationToken cancellationToken
    )
    {
        await foreach (
            var request in input.Append(new Request { Chunk = ByteString.Empty }).WithCancellation(cancellationToken)
        )
        {
            if (!await call.TrySendAsync(request, cancellationToken))
                return;
        }
    }
}
