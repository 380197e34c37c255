using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Crux.Picket;
using Grpc.Core;

namespace Crux.Placement;

/// <summary>Merges log streams into one. A stream that fails ends with a warning, and the others go on.</summary>
internal static class LogMerge
{
    /// <summary>Parts that wait for the reader; when it is full the sources wait.</summary>
    private const int MaxWaiting = 16;

    /// <param name="inTurn">Whether each source is read to its end before the next.</param>
    public static async IAsyncEnumerable<LogPart> ReadAsync(IAsyncEnumerable<IAsyncEnumerable<LogPart>> sources, bool inTurn, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var parts = Channel.CreateBounded<LogPart>(MaxWaiting);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var copying = CopyAllAsync(sources, inTurn, parts.Writer, end.Token);
        try
        {
            await foreach (var part in parts.Reader.ReadAllAsync(cancellationToken))
                yield return part;
            await copying;
        }
        finally
        {
            await end.CancelAsync();
            await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task CopyAllAsync(IAsyncEnumerable<IAsyncEnumerable<LogPart>> sources, bool inTurn, ChannelWriter<LogPart> parts, CancellationToken cancellationToken)
    {
        var copies = new List<Task>();
        try
        {
            await foreach (var source in sources.WithCancellation(cancellationToken))
            {
                copies.RemoveAll(copy => copy.IsCompletedSuccessfully);
                copies.Add(CopyAsync(source, parts, cancellationToken));
                if (inTurn)
                    await copies[^1];
            }
            await Task.WhenAll(copies);
        }
        finally
        {
            parts.Complete();
        }
    }

    private static async Task CopyAsync(IAsyncEnumerable<LogPart> source, ChannelWriter<LogPart> parts, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var part in source.WithCancellation(cancellationToken))
                await parts.WriteAsync(part, cancellationToken);
        }
        catch (Exception problem) when (problem is RpcException or IOException or InstanceRefusedException && !cancellationToken.IsCancellationRequested)
        {
            await parts.WriteAsync(new LogPart { Warning = (problem as RpcException)?.Status.Detail ?? problem.Message }, cancellationToken);
        }
    }
}
