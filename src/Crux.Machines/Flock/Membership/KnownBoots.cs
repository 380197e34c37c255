namespace Crux.Machines.Flock.Membership;

/// <summary>
/// The first boot at each address, for an owner of thousands of machines: what all their views hold is then in memory once. Ten thousand
/// views of ten thousand members are the same ten thousand salts ten thousand times.
/// </summary>
/// <remarks>
/// Machines only read it, on any thread: an entry never changes. Nothing hangs on what stands here: a view keeps for itself whatever it
/// knows otherwise.
/// </remarks>
public sealed class KnownBoots
{
    private readonly Dictionary<BlockId, KnownBlock> _blocks = [];
    private readonly Dictionary<BlockId, NodeBlob?[]> _blobs = [];

    /// <summary>Makes room for an address. Not while a machine runs.</summary>
    public void Reserve(NetAddress address)
    {
        if (_blocks.ContainsKey(BlockId.Of(address)))
            return;
        _blocks.Add(BlockId.Of(address), KnownBlock.Create());
        _blobs.Add(BlockId.Of(address), new NodeBlob?[BlockId.Slots]);
    }

    /// <summary>Adds a machine's boot before it says its first word; nothing happens where there was another, or where there is no room.</summary>
    public void Add(FlockMachine machine)
    {
        ArgumentNullException.ThrowIfNull(machine);
        var blob = machine.State.Blob;
        Add(blob.Address, blob.Salt);
        if (_blobs.TryGetValue(BlockId.Of(blob.Address), out var blobs))
            blobs[BlockId.SlotOf(blob.Address)] ??= blob;
    }

    internal void Add(NetAddress address, ulong salt) => Of(BlockId.Of(address)).Add(address, salt);

    /// <summary>Knows none where there is no room for the block.</summary>
    internal KnownBlock Of(BlockId block) => _blocks.GetValueOrDefault(block);

    /// <summary>The blob of the first boot at an address; null where none is known.</summary>
    internal NodeBlob? BlobAt(NetAddress address) => _blobs.GetValueOrDefault(BlockId.Of(address))?[BlockId.SlotOf(address)];
}
