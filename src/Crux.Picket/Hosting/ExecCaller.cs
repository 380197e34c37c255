using System.Runtime.CompilerServices;
using Crux.Contracts;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;

namespace Crux.Picket.Hosting;

/// <summary>The node's end of a command that the launcher runs in an instance.</summary>
internal sealed class ExecCaller(PicketSystem picket, ExecCall command, IAsyncEnumerable<TerminalInput> input)
{
    /// <summary>Starts the instance of a one-off command; null for any other.</summary>
    public Func<CancellationToken, Task>? Start { get; init; }

    // An older launcher would ignore these, and run the command as another user.
    private uint NeededVersion =>
        command is { User: "", OneOff: false, Copy: null } ? ProtocolVersion.Oldest : ProtocolVersion.Current;

    public async IAsyncEnumerable<ExecOutput> RunAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        picket.Link.Demand();
        await picket.Link.WhenAsync(1, cancellationToken);
        if (LauncherVersion.FindRefusal(picket.Last, NeededVersion) is { } refusal)
            throw new InstanceRefusedException(refusal);

        // The call comes before the instance, because its end is what stops that, also if this daemon is killed.
        await using var call = await picket.Link.OpenAsync(new Request { Exec = command }, cancellationToken);
        if (Start is not null)
        {
            await Start(cancellationToken);
            // The launcher has restarted, and the new one has an instance that belongs to no call.
            if (!await call.TrySendAsync(new Request { Proceed = true }, cancellationToken))
                await picket.StopAsync(command.Id, cancellationToken);
            yield return new ExecOutput();
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var sending = SendAsync(call, end.Token);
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

    private async Task SendAsync(LauncherCall call, CancellationToken cancellationToken)
    {
        var requests = input
            .Where(part => part.Resize is not null || !part.Keys.IsEmpty)
            .Append(new TerminalInput())
            .Select(part =>
                part.Resize is null ? new Request { Chunk = part.Keys } : new Request { Resize = part.Resize }
            );
        await foreach (var request in requests.WithCancellation(cancellationToken))
        {
            if (!await call.TrySendAsync(request, cancellationToken))
                return;
        }
    }
}
