namespace Crux.Listening;

/// <summary>
/// The processor time that a source may cost in handshakes. To count those that fail is not enough, for who knocks sets the price: by the group of
/// the key exchange (CVE-2002-20001) and by the certificates that he shows, from a millisecond to most of a second (ADR 0053).
/// </summary>
/// <remarks>Thread-safe. A source is an address, whatever its port.</remarks>
public sealed class HandshakeBudget(TimeProvider time)
{
    /// <summary>So much of one core is forgiven as time passes.</summary>
    public const double CoreShare = 0.04;

    /// <summary>Who owes so much begins no handshake. It is some hundreds of usual ones, or a process's first, with all that is compiled for it.</summary>
    public static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);

    /// <summary>Who owes so much loses those that are under way. Well above <see cref="Burst"/>, so that an honest one which began can end.</summary>
    public static readonly TimeSpan Overdraft = 2 * Burst;

    /// <summary>Nobody owes more: the other processes of an attacker's machine wait no longer than 75 s after its end.</summary>
    public static readonly TimeSpan MaxDebt = 4 * Burst;

    /// <summary>A handshake that succeeds gets so much back, and no more: several usual ones. Who has a key can make it dear, too.</summary>
    public static readonly TimeSpan MaxRefund = TimeSpan.FromMilliseconds(25);

    private static readonly TimeSpan SweepPause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();

    // When each will owe nothing. Only work makes an entry, and it lasts 25 times as long as that work: so they are few.
    private readonly Dictionary<NetAddress, TimeSpan> _clearAt = [];
    private TimeSpan _sweptAt;

    /// <summary>Sources on account.</summary>
    public int Sources
    {
        get
        {
            lock (_gate)
                return _clearAt.Count;
        }
    }

    /// <summary>The processor time that <paramref name="source"/> has cost and that is not forgiven yet.</summary>
    public TimeSpan DebtOf(NetAddress source)
    {
        var now = time.GetElapsedTime(_start);
        lock (_gate)
            return DebtOf(source.WithPort(0), now);
    }

    /// <summary>Puts processor time on the account of <paramref name="source"/>; a negative one takes it off.</summary>
    public void Charge(NetAddress source, TimeSpan spent)
    {
        source = source.WithPort(0);
        var now = time.GetElapsedTime(_start);
        lock (_gate)
        {
            var debt = DebtOf(source, now) + spent;
            if (debt > TimeSpan.Zero)
                _clearAt[source] = now + ((debt < MaxDebt ? debt : MaxDebt) / CoreShare);
            else
                _clearAt.Remove(source);
            if (now - _sweptAt >= SweepPause)
                Sweep(now);
        }
    }

    private TimeSpan DebtOf(NetAddress source, TimeSpan now) => _clearAt.TryGetValue(source, out var at) && at > now ? (at - now) * CoreShare : TimeSpan.Zero;

    private void Sweep(TimeSpan now)
    {
        _sweptAt = now;
        foreach (var (source, at) in _clearAt)
        {
            if (at <= now)
                _clearAt.Remove(source);
        }
    }
}
