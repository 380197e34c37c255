namespace Crux.Machines.Flock.Keys;

/// <summary>The generations that this node holds: what it seals with, what comes next, and what it still opens.</summary>
internal sealed class Keyring
{
    /// <summary>Generations held at once: active, next, the one before, and that of another lineage while two merge.</summary>
    public const int MaxHeld = 4;

    /// <summary>How long a generation that nobody should seal with any more is kept: a transient key's life.</summary>
    public static readonly TimeSpan Farewell = Epochs.Length + Epochs.Grace;

    /// <summary>How long this node seals with a generation before it takes that for one of its flock's: who was talked into another, just started and alone, has met the others by then.</summary>
    public static readonly TimeSpan ProvenAfter = TimeSpan.FromSeconds(10);

    private readonly List<(Generation Generation, Instant NeededAt)> _held = new(MaxHeld);
    private Instant _sealsSince = Instant.Never;

    /// <summary>What this node seals with; null while it is the join tier.</summary>
    public Generation? Active { get; private set; }

    /// <summary>The lineage by whose notices this node goes; 0 while there are none.</summary>
    public Id128 Lineage { get; set; }

    /// <summary>What those notices name next.</summary>
    public GenerationId Next { private get; set; }

    /// <summary>That generation, where it is here and none is in use yet: all that tells members from others who have the flock file.</summary>
    public Generation? Upcoming => Active is null && Find(Next) is { Time.IsKnown: true } next ? next : null;

    /// <summary>Since when frames other than handshakes have a generation's key.</summary>
    public Instant ActiveSince { get; private set; } = Instant.Never;

    public int Count => _held.Count;

    /// <summary>Whether a generation here brings a join key in place of the flock file's.</summary>
    public bool BringsJoinKey => NewestWithJoinKey is not null;

    /// <summary>The latest of those.</summary>
    public Generation? NewestWithJoinKey
    {
        get
        {
            var newest = default(Generation);
            foreach (var (generation, _) in _held)
            {
                if (generation.JoinTag is not null && (newest is null || GenerationId.IsAfter(generation.Id.Number, newest.Id.Number)))
                    newest = generation;
            }
            return newest;
        }
    }

    public Generation this[int index] => _held[index].Generation;

    public Generation? Find(ushort tag)
    {
        foreach (var (generation, _) in _held)
        {
            if (generation.Id.Tag == tag)
                return generation;
        }
        return null;
    }

    public Generation? Find(GenerationId id) => !id.IsNone && Find(id.Tag) is { } found && found.Id == id ? found : null;

    /// <summary>Adds a generation. Of more than <see cref="MaxHeld"/>, the one not needed for longest is forgotten.</summary>
    public void Add(Instant now, Generation generation)
    {
        if (Find(generation.Id.Tag) is not null)
            return;
        if (_held.Count == MaxHeld)
        {
            var oldest = -1;
            for (var i = 0; i < _held.Count; i++)
            {
                if (_held[i].Generation != Active && (oldest < 0 || _held[i].NeededAt < _held[oldest].NeededAt))
                    oldest = i;
            }
            Drop(oldest);
        }
        _held.Add((generation, now));
    }

    /// <summary>Seals with that generation from now on, or with the join key.</summary>
    public void Activate(Instant now, Generation? generation)
    {
        if (generation is null)
            ActiveSince = Instant.Never;
        else if (Active is null)
            ActiveSince = now;
        (Active, _sealsSince) = (generation, now);
    }

    /// <summary>Whether the generation in use has just proven to be one of the flock's.</summary>
    public bool Prove(Instant now)
    {
        if (Active is not { IsProven: false } active || now - _sealsSince < ProvenAfter)
            return false;
        return active.IsProven = true;
    }

    /// <summary>Forgets what has not been needed for a transient key's life; returns whether anything was. <paramref name="joinTag"/> is of the join key in use.</summary>
    public bool Tick(Instant now, GenerationId active, GenerationId next, ushort joinTag)
    {
        var hasDropped = false;
        for (var i = _held.Count - 1; i >= 0; i--)
        {
            var (generation, neededAt) = _held[i];
            generation.Retire(now);
            if (generation == Active || generation.Id == active || generation.Id == next)
                _held[i] = (generation, now);
            // Until another is in use, only that one tells the next start which secret stands.
            else if (now - neededAt >= Farewell && (Active is not null || generation.JoinTag != joinTag || generation != NewestWithJoinKey))
                hasDropped = Drop(i);
        }
        return hasDropped;
    }

    public void Forget()
    {
        foreach (var (generation, _) in _held)
            generation.Forget();
        _held.Clear();
        Active = null;
    }

    private bool Drop(int index)
    {
        _held[index].Generation.Forget();
        _held.RemoveAt(index);
        return true;
    }
}
