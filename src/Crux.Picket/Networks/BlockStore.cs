using Crux.Contracts.Info;
using Crux.Launcher.Networks;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Picket.Networks;

/// <summary>The blocks of addresses that this node has leased. Group info makes each one unique, and a file keeps them without a leader.</summary>
/// <remarks>Only one call at a time may change it.</remarks>
internal sealed class BlockStore(NodeContext node, IGroupInfo info)
{
    private const string Prefix = InfoLimits.ReservedPrefix + "network/blocks/";
    private const uint Version = 1;

    /// <summary>After so many blocks that others have, all leases are listed.</summary>
    private const int MaxGuesses = 8;

    private readonly string _path = Path.Combine(node.FlockDirectory, "network", "blocks");
    private readonly HashSet<uint> _confirmed = [];
    private volatile uint[]? _blocks;

    /// <summary>The oldest first.</summary>
    public IReadOnlyList<uint> Blocks =>
        _blocks ??= CacheFile.Read(_path, StoredBlocks.Parser) is { Version: Version } stored ? [.. stored.Blocks] : [];

    /// <summary>Whether group info has yet to confirm one, as after a start or a lease that was taken without it.</summary>
    public bool NeedsConfirming => !_confirmed.IsSupersetOf(Blocks);

    /// <summary>Takes another block. Returns false if the range has none left.</summary>
    /// <remarks>Without group info, as before the flock is sealed, it takes a guess that <see cref="ConfirmAsync"/> checks later.</remarks>
    /// <exception cref="IOException">The disk refuses.</exception>
    public async Task<bool> TryLeaseAsync(InstanceRange range, CancellationToken cancellationToken)
    {
        // The same order at each try, so a node that has lost its file finds its leases again.
        var candidates = range.Blocks.ToArray();
        new Random((int)(node.Facts.Id.Low >> 33)).Shuffle(candidates);
        candidates = [.. candidates.Except(Blocks)];
        var chosen = candidates.Cast<uint?>().FirstOrDefault();
        try
        {
            if (await ExistsAsync(cancellationToken))
                chosen = await ClaimAnyAsync(candidates, cancellationToken);
        }
        catch (GroupInfoException)
        {
            // The guess stands.
        }
        if (chosen is { } block)
            Save([.. Blocks, block]);
        return chosen is not null;
    }

    /// <summary>Records the node's blocks in group info where they are missing, and gives up those that another node has.</summary>
    public async Task ConfirmAsync(CancellationToken cancellationToken)
    {
        try
        {
            foreach (var block in await ExistsAsync(cancellationToken) ? Blocks.Except(_confirmed).ToList() : [])
            {
                if (!await TryClaimAsync(block, revision: 0, cancellationToken))
                    Save([.. Blocks.Except([block])]);
            }
        }
        catch (Exception problem) when (problem is GroupInfoException or IOException or UnauthorizedAccessException)
        {
            // It is tried again.
        }
    }

    private static string KeyOf(uint block) => Prefix + Ipv4.Format(block);

    private static string? HolderOf(InfoEntry entry)
    {
        try
        {
            return BlockLease.Parser.ParseFrom(entry.Value.Span).Node;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private async Task<bool> ExistsAsync(CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var exists = info.WhenCreatedAsync(limit.Token).IsCompletedSuccessfully;
        await limit.CancelAsync();
        return exists;
    }

    private async Task<uint?> ClaimAnyAsync(uint[] candidates, CancellationToken cancellationToken)
    {
        foreach (var block in candidates.Take(MaxGuesses))
        {
            if (await TryClaimAsync(block, revision: 0, cancellationToken))
                return block;
        }
        var leases = (await info.ListAsync(Prefix, cancellationToken)).Entries.ToDictionary(entry => entry.Key);
        // The block of a node that has left is taken only when no other is free, because that node may return.
        var open = candidates
            .Select(block => (Block: block, Lease: leases.GetValueOrDefault(KeyOf(block))))
            .Where(it => it.Lease is null || IsAbandoned(it.Lease))
            .OrderBy(it => it.Lease?.Revision ?? 0);
        foreach (var (block, lease) in open)
        {
            if (await TryClaimAsync(block, lease?.Revision ?? 0, cancellationToken))
                return block;
        }
        return null;
    }

    private bool IsAbandoned(InfoEntry lease) =>
        node.View.Current is { IsSettled: true, IsPartial: false } view
        && (
            !NodeId.TryParse(HolderOf(lease) ?? "", out var holder) || holder == view.Self || view.Find(holder) is null
        );

    /// <param name="revision">That of the lease to replace; 0 for none.</param>
    private async Task<bool> TryClaimAsync(uint block, long revision, CancellationToken cancellationToken)
    {
        var key = KeyOf(block);
        var self = node.Facts.Id.ToString();
        var known = await info.GetAsync(key, cancellationToken);
        var isOwn = known is not null && HolderOf(known) == self;
        if (!isOwn && (known?.Revision ?? 0) == revision)
        {
            var value = new BlockLease { Version = Version, Node = self }.ToByteArray();
            isOwn = (await info.CommitAsync(new([new(key, revision)], [new(key, value)]), cancellationToken)).Succeeded;
        }
        if (isOwn)
            _confirmed.Add(block);
        return isOwn;
    }

    private void Save(uint[] blocks)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
        DurableFile.Replace(_path, new StoredBlocks { Version = Version, Blocks = { blocks } }.ToByteArray());
        _blocks = blocks;
    }
}
