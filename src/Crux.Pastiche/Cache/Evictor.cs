using Crux.Contracts.Files;
using Crux.Pastiche.Holders;
using Grpc.Core;
using static Crux.Pastiche.Cache.EvictionPlan;

namespace Crux.Pastiche.Cache;

/// <summary>Deletes copies that the flock can do without.</summary>
/// <remarks>
/// A node first stops confirming its own copy, and then has other holders confirm theirs.
/// So two nodes never both delete because each saw the other's copy, whatever the leader's table says.
/// </remarks>
internal sealed class Evictor(FileStore store, FileRetention retention, HolderLookup lookup, FileNetwork network)
{
    /// <summary>Files in one look-up of holders.</summary>
    private const int BatchFiles = 500;

    /// <summary>Holders asked to confirm one file. If too few do, the copy stays.</summary>
    private const int MaxAsked = 8;

    /// <summary>The copies to evict; they may free less than is needed.</summary>
    public async Task<List<Candidate>> PlanAsync(
        IEnumerable<CachedFile> files,
        long neededBytes,
        bool surplusOnly,
        CancellationToken cancellationToken
    )
    {
        var (candidates, self) = (new List<Candidate>(), network.SelfId.ToString());
        foreach (
            var batch in files
                .Where(file => store.FindReasonToKeep(file.Sum) is null)
                .OrderBy(file => file.LastUse)
                .Chunk(BatchFiles)
        )
        {
            var listing = await lookup.ListAsync([.. batch.Select(file => file.Sum)], cancellationToken);
            var holders = listing.Files.ToDictionary(
                file => file.Checksum,
                file => file.Holders.Where(holder => holder.NodeId != self).ToList()
            );
            candidates.AddRange(
                batch.Select(file => new Candidate(
                    file,
                    holders.GetValueOrDefault(file.Sum.ToString(), []),
                    PasticheLimits.Copies
                ))
            );
            if (candidates.Where(it => it.IsSurplus).Sum(it => it.File.SizeBytes) >= neededBytes)
                return Choose(candidates, neededBytes);
        }
        return !surplusOnly && candidates.Count > 0 && await TryReadOwnersAsync(cancellationToken) is { } owners
            ? Choose(
                candidates.Select(it => owners.Contains(it.File.Sum) ? it : it with { MinOtherCopies = 1 }),
                neededBytes
            )
            : Choose(candidates, neededBytes);
    }

    /// <summary>Deletes the copy if enough other holders confirm theirs. Where fewer than three need to, they verify their copy first.</summary>
    public Task<bool> TryEvictAsync(Candidate candidate, CancellationToken cancellationToken) =>
        store.TryDeleteAsync(candidate.File, "it was evicted", async () =>
        {
            var confirmed = 0;
            foreach (var holder in candidate.OtherHolders.DistinctBy(holder => holder.NodeId).Shuffle().Take(MaxAsked))
            {
                var verify = candidate.MinOtherCopies < PasticheLimits.Copies;
                if (
                    await lookup.ConfirmAsync(
                        holder,
                        candidate.File.Sum,
                        verify,
                        store.MarksOf(candidate.File.Sum) & FileMarks.Standalone,
                        cancellationToken
                    )
                    && ++confirmed == candidate.MinOtherCopies
                )
                    return true;
            }
            return false;
        });

    private async Task<ILookup<Checksum, string>?> TryReadOwnersAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await retention.ReadOwnersAsync(cancellationToken);
        }
        catch (RpcException)
        {
            return null;
        }
    }
}
