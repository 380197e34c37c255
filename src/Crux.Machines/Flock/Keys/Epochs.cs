namespace Crux.Machines.Flock.Keys;

/// <summary>
/// The flock's time, of one generation of keys: it begins when the generation is minted, goes on by each node's own monotonic clock,
/// and whoever hears of a later epoch moves there. So the fastest clock leads, everybody turns within a datagram's way of it, and no
/// wall clock is asked: machines that have just powered on have none.
/// </summary>
internal sealed class Epochs
{
    /// <summary>How long one epoch's keys seal.</summary>
    public static readonly TimeSpan Length = TimeSpan.FromSeconds(40);

    /// <summary>How long the keys of the epoch before still open: a key's whole life is at most 60 s.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(20);

    /// <summary>How far ahead others may be believed at first: half an epoch covers every delay in which a time is passed on.</summary>
    public static readonly TimeSpan Slack = TimeSpan.FromSeconds(20);

    /// <summary>What is believed beyond that, per time passed: twice what two clocks of +-500 ppm can drift apart.</summary>
    public const double Drift = 0.002;

    /// <summary>The most that is ever believed: what two halves of a flock drift apart in 11 days. Beyond it a node asks for the time anew.</summary>
    public static readonly TimeSpan MaxAllowance = TimeSpan.FromMinutes(16);

    /// <summary>The highest epoch there is: five thousand years on; what is above is no time.</summary>
    public const long MaxEpoch = 1L << 32;

    /// <summary>Frames that are too old or too new tell that this clock is wrong only where no other came for so long.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromSeconds(5);

    /// <summary>Frames that do not open come often where there are so many more than one in <see cref="MissPeriod"/>: a stray or a replay is none of that.</summary>
    public const int ManyMisses = 16;

    /// <inheritdoc cref="ManyMisses"/>
    public static readonly TimeSpan MissPeriod = TimeSpan.FromSeconds(1);

    private long _offset;
    private long _allowance = Slack.Ticks;
    private Instant _allowedAt;
    private Instant _heardAt;
    private Instant _missesDrainAt;
    private bool _wasKnown;

    /// <summary>Whether the time is known: it was set since this machine started, and not forgotten.</summary>
    public bool IsKnown { get; private set; }

    /// <summary>Whether members are to be asked for the time once more: this machine seems to have stood still, its clock with it.</summary>
    public bool IsDoubted { get; private set; }

    /// <summary>Time since the generation was minted.</summary>
    public TimeSpan Elapsed(Instant now) => new(now.Ticks + _offset);

    /// <summary>The epoch under way, from 1.</summary>
    public long At(Instant now) => IsKnown ? EpochOf(now.Ticks + _offset) : 0;

    /// <summary>When the next epoch begins.</summary>
    public Instant NextAt(Instant now) => IsKnown ? new(StartOf(At(now) + 1) - _offset) : Instant.Never;

    /// <summary>When the epoch before stops to open.</summary>
    public Instant GraceEndsAt(Instant now) => IsKnown ? new(StartOf(At(now)) + Grace.Ticks - _offset) : Instant.Never;

    /// <summary>Takes the time from a member that was asked for it; forward only, because an epoch's keys must not come back.</summary>
    public bool Set(Instant now, TimeSpan elapsed)
    {
        if (elapsed < TimeSpan.Zero || EpochOf(elapsed.Ticks) > MaxEpoch)
            return false;
        var wasDoubted = IsDoubted;
        (IsDoubted, _heardAt) = (false, now);
        if (IsKnown && elapsed <= Elapsed(now))
            return wasDoubted;
        _offset = _wasKnown ? Math.Max(_offset, elapsed.Ticks - now.Ticks) : elapsed.Ticks - now.Ticks;
        if (!IsKnown)
            (_allowance, _allowedAt) = (Slack.Ticks, now);
        IsKnown = _wasKnown = true;
        return true;
    }

    /// <summary>Nothing is sealed or opened any more until a member has told the time again.</summary>
    public void Forget() => (IsKnown, IsDoubted) = (false, false);

    /// <summary>Whether frames of this epoch may be opened: this one, in its grace the one before, and later ones within the allowance.</summary>
    public bool Opens(Instant now, long epoch)
    {
        if (!IsKnown)
            return false;
        var here = At(now);
        if (epoch < here)
            return epoch == here - 1 && epoch > 0 && now < GraceEndsAt(now);
        return epoch == here || StartOf(epoch) - (now.Ticks + _offset) <= AllowanceAt(now);
    }

    /// <summary>A frame came that the epoch which it shows does not open. Nobody vouches for that: it is reason to ask.</summary>
    public void Miss(Instant now)
    {
        IsDoubted |= IsKnown && now - _heardAt >= Silence;
        _missesDrainAt = Instant.Min(Instant.Max(_missesDrainAt, now) + MissPeriod, now + (2 * ManyMisses * MissPeriod));
    }

    /// <summary>Whether many such have come of late.</summary>
    public bool IsOftenMissed(Instant now) => _missesDrainAt - now >= ManyMisses * MissPeriod;

    /// <summary>Machines that stood still together hear each other, and so never meet with <see cref="Silence"/>.</summary>
    public void DoubtIfOftenMissed(Instant now) => IsDoubted |= IsKnown && IsOftenMissed(now);

    /// <summary>Hears of an epoch by a frame that has been authenticated.</summary>
    public void Hear(Instant now, long epoch)
    {
        _heardAt = now;
        var ahead = StartOf(epoch) - (now.Ticks + _offset);
        if (!IsKnown || ahead <= 0 || ahead > AllowanceAt(now))
            return;
        _allowance -= ahead;
        _offset += ahead;
    }

    /// <summary>The whole number of the epoch whose lowest six bits a header shows: the one nearest to now.</summary>
    public long Resolve(Instant now, int low)
    {
        const int Count = 1 << Codec.FrameHeader.EpochBits;
        var here = At(now);
        var ahead = (low - here) & (Count - 1);
        return here + (ahead < Count / 2 ? ahead : ahead - Count);
    }

    private long AllowanceAt(Instant now)
    {
        if (now > _allowedAt)
            (_allowance, _allowedAt) = (Math.Min(_allowance + (long)((now - _allowedAt).Ticks * Drift), MaxAllowance.Ticks), now);
        return _allowance;
    }

    private static long EpochOf(long elapsed) => (elapsed / Length.Ticks) + 1;

    private static long StartOf(long epoch) => (epoch - 1) * Length.Ticks;
}
