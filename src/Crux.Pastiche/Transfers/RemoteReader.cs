using System.Runtime.CompilerServices;
using Crux.Contracts.Files;
using Crux.Pastiche.Holders;
using Grpc.Core;

namespace Crux.Pastiche.Transfers;

/// <summary>Reads a file from its holders, on a node that has no room for a copy. The holder verifies each piece that it sends.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class RemoteReader(HolderLookup lookup, FileNetwork network)
{
    /// <summary>Holders tried in one read. Each continues where the last has failed.</summary>
    private const int MaxHolders = 4;

    /// <summary>The range, in blocks. It ends early if no holder serves the rest.</summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        Checksum sum,
        long offset,
        long end,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var holders = (await lookup.ListAsync([sum], cancellationToken)).Files.SelectMany(file => file.Holders);
        foreach (
            var holder in holders.Where(holder => holder.NodeId != network.SelfId.ToString()).Shuffle().Take(MaxHolders)
        )
        {
            if (offset == end || await network.ResolveAsync(holder, cancellationToken) is not { } member)
                continue;
            using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var request = new RangeRequest
            {
                Checksum = sum.ToString(),
                Offset = offset,
                SizeBytes = end - offset,
            };
            var deadline = network.DeadlineIn(Replication.LimitFor(request.SizeBytes));
            using var call = network.Connect(member).Read(request, deadline: deadline, cancellationToken: stall.Token);
            while (
                await TryMoveAsync(call.ResponseStream, stall)
                && call.ResponseStream.Current.Data is var data
                && data.Length <= end - offset
            )
            {
                offset += data.Length;
                yield return data.Memory;
            }
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private static async Task<bool> TryMoveAsync(IAsyncStreamReader<FileChunk> chunks, CancellationTokenSource stall)
    {
        try
        {
            stall.CancelAfter(PasticheLimits.StallLimit);
            var hasMore = await chunks.MoveNext(stall.Token);
            stall.CancelAfter(Timeout.InfiniteTimeSpan);
            return hasMore;
        }
        catch (Exception problem) when (PasticheFault.IsCallFailure(problem))
        {
            return false;
        }
    }
}
