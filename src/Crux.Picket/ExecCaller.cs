using System.Runtime.CompilerServices;
using Crux.Picket.Protocol;
using Google.Protobuf;

namespace Crux.Picket;

/// <summary>The node's end of a command that the launcher runs inside an instance.</summary>
internal static class ExecCaller
{
    public static async IAsyncEnumerable<ExecOutput> RunAsync(
        LauncherLink launcher, ExecCall command, IAsyncEnumerable<ReadOnlyMemory<byte>> input, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        launcher.Demand();
        await using var call = await launcher.OpenAsync(new Request { Exec = command }, cancellationToken);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var sending = SendAsync(call, input, end.Token);
        try
        {
            for (var output = new ExecOutput(); !output.HasExitCode;)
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

    private static async Task SendAsync(LauncherCall call, IAsyncEnumerable<ReadOnlyMemory<byte>> input, CancellationToken cancellationToken)
    {
        await foreach (var chunk in input.Where(chunk => !chunk.IsEmpty).Append(default).WithCancellation(cancellationToken))
        {
            if (!await call.TrySendAsync(new Request { Chunk = UnsafeByteOperations.UnsafeWrap(chunk) }, cancellationToken))
                return;
        }
    }
}
