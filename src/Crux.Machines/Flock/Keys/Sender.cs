namespace Crux.Machines.Flock.Keys;

/// <summary>One boot of one node, as a receiver of its frames knows it. In a large flock most of them speak once or twice, so it is small until then.</summary>
internal sealed class Sender(ulong salt) : IDisposable
{
    // This epoch's key, the last one's, and while a generation takes over from another, that one's.
    private const int KeptCiphers = 3;

    /// <summary>Which of its counters were seen in the join tier.</summary>
    public ReplayWindow Window;

    // With the flock's own keys, apart from those: who has no more than the flock file must not use up what members count by.
    private ReplayWindow _transient;
    private Instant _spokeAt = Instant.Never;
    private Kept _newest;
    private Kept[]? _older;

    public ulong Salt { get; } = salt;

    /// <summary>Where its frames come from.</summary>
    public NetAddress Address { get; set; }

    /// <summary>When a frame of it was last authenticated.</summary>
    public Instant HeardAt { get; set; }

    /// <summary>When a frame of it that is bound to this boot was; null where none was.</summary>
    public Instant? SpokeAt
    {
        get => _spokeAt == Instant.Never ? null : _spokeAt;
        set => _spokeAt = value ?? Instant.Never;
    }

    /// <summary>The highest counter that it used with the join key. That key outlives every window, so nothing up to here is taken once the window is gone.</summary>
    public ulong JoinCounter => Math.Max(JoinFloor, Window.Highest);

    /// <summary>Its frames with the join key up to this counter were taken, or are too old, before this window began.</summary>
    public ulong JoinFloor { get; set; }

    /// <summary>The generation of its last frame; 0 for the join key.</summary>
    public ushort Tongue { get; set; }

    /// <summary>Whether it has ever spoken with a key of the flock's own: then somebody let it in.</summary>
    public bool HasKeys { get; set; }

    /// <summary>It is somewhere else, and what was heard so far in the join tier was perhaps another.</summary>
    public void Begin(NetAddress from, ulong joinFloor)
    {
        (Address, Window, JoinFloor) = (from, default, joinFloor);
        (SpokeAt, Tongue) = (null, 0);
    }

    /// <summary>Whether a frame with a key of the flock's own is a replay.</summary>
    public bool HasSeen(ulong counter) => !_transient.IsFresh(counter);

    /// <summary>Notes the counter of a frame that has been authenticated.</summary>
    public void Mark(in Codec.FrameHeader header)
    {
        if (header.IsTransient)
            _transient.Mark(header.Counter);
        else
            Window.Mark(header.Counter);
    }

    public IFrameCipher? Find(ushort generation, long epoch)
    {
        var key = KeyOf(generation, epoch);
        if (_newest.Key == key)
            return _newest.Cipher;
        foreach (var kept in _older.AsSpan())
        {
            if (kept.Key == key)
                return kept.Cipher;
        }
        return null;
    }

    /// <summary>Keeps a cipher under which a tag has verified; the oldest of three makes room.</summary>
    public void Keep(ushort generation, long epoch, IFrameCipher cipher)
    {
        if (_newest.Cipher is not null)
        {
            Span<Kept> older = _older ??= new Kept[KeptCiphers - 1];
            older[^1].Cipher?.Dispose();
            older[..^1].CopyTo(older[1..]);
            older[0] = _newest;
        }
        _newest = new Kept(KeyOf(generation, epoch), cipher);
    }

    public void Dispose()
    {
        _newest.Cipher?.Dispose();
        foreach (var kept in _older.AsSpan())
            kept.Cipher?.Dispose();
        (_newest, _older) = (default, null);
    }

    // Epochs end far below 2^47.
    private static long KeyOf(ushort generation, long epoch) => (epoch << 16) | generation;

    private readonly record struct Kept(long Key, IFrameCipher? Cipher);
}
