using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Crux.Contracts.Instances;
using Grpc.Core;

namespace Crux.Placement;

/// <summary>Merges log streams into one. A stream that fails ends with a warning, and the others go on.</summary>
internal static class LogMerge
{
    /// <summary>No limit on the sources that are read at once. Sources that follow never end, so none of them can wait.</summary>
    public const int All = int.MaxValue;

    /// <summary>Parts that wait for the reader; when it is full the sources wait.</summary>
    private const int MaxWaiting = 16;

    /// <param name="atOnce">With so many sources open, the next one waits until one of them ends.</param>
    public static async IAsyncEnumerable<LogPart> ReadAsync(
        IAsyncEnumerable<IAsyncEnumerable<LogPart>> sources,
        int atOnce,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var parts = Channel.CreateBounded<LogPart>(MaxWaiting);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var copying = CopyAllAsync(sources, atOnce, parts.Writer, end.Token);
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

    /// <summary>Reads a source until <paramref name="closed"/> completes, and then ends without an error.</summary>
    public static async IAsyncEnumerable<LogPart> UntilAsync(
        IAsyncEnumerable<LogPart> source,
        Task closed,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var reader = source.GetAsyncEnumerator(end.Token);
        while (true)
        {
            var next = reader.MoveNextAsync().AsTask();
            if (await Task.WhenAny(next, closed) != next)
            {
                await end.CancelAsync();
                await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                yield break;
            }
            if (!await next)
                yield break;
            yield return reader.Current;
        }
    }

    private static async Task CopyAllAsync(
        IAsyncEnumerable<IAsyncEnumerable<LogPart>> sources,
        int atOnce,
        ChannelWriter<LogPart> parts,
        CancellationToken cancellationToken
    )
    {
        var copies = new List<Task>();
        try
        {
            await foreach (var source in sources.WithCancellation(cancellationToken))
            {
                copies.RemoveAll(copy => copy.IsCompletedSuccessfully);
                copies.Add(CopyAsync(source, parts, cancellationToken));
                if (copies.Count >= atOnce)
                    await await Task.WhenAny(copies);
            }
            await Task.WhenAll(copies);
        }
        finally
        {
            parts.Complete();
        }
    }

    private static async Task CopyAsync(
        IAsyncEnumerable<LogPart> source,
        ChannelWriter<LogPart> parts,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await foreach (var part in source.WithCancellation(cancellationToken))
                await parts.WriteAsync(part, cancellationToken);
        }
        catch (Exception problem)
            when (problem is RpcException or IOException or InstanceRefusedException
                && !cancellationToken.IsCancellationRequested
            )
        {
            await parts.WriteAsync(
                new LogPart { Warning = (problem as RpcException)?.Status.Detail ?? problem.Message },
                cancellationToken
            );
        }
    }
}
