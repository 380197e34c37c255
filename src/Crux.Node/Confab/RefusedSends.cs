using System.Net.Sockets;
using Crux.Services.Operator;

namespace Crux.Node.Confab;

/// <summary>Tells a kernel that keeps the node from speaking from one that refuses a datagram now and then.</summary>
/// <remarks>
/// Datagrams for others than members are refused as a matter of course: a range may hold a broadcast address, a contact lie beyond what routes and firewalls
/// allow. They count only while nothing at all gets out. Who sends calls it; <see cref="Current"/> is safe from any thread.
/// </remarks>
/// <param name="clock">The node's.</param>
/// <param name="isMember">Asked by who sends.</param>
/// <param name="tell">For the log; called once in <see cref="TellPeriod"/> at most.</param>
internal sealed class RefusedSends(MonotonicClock clock, Predicate<NetAddress> isMember, Action<SendRefusal> tell)
{
    /// <summary>With so many refused and none taken between them, nothing gets out.</summary>
    public const int ManyInARow = 64;

    /// <summary>So many datagrams for members, each within <see cref="Memory"/> of the one before, are no accident.</summary>
    public const int ManyForMembers = 5;

    /// <summary>Several beats long, so that the sign stands while its cause does.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromSeconds(10);

    /// <summary>Least time between two lines of the log.</summary>
    public static readonly TimeSpan TellPeriod = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private Streak _ofAll, _forMembers;
    private Instant? _toldAt;

    /// <summary>Null where the node can speak.</summary>
    public SendRefusal? Current
    {
        get
        {
            lock (_gate)
                return _forMembers.Count >= ManyForMembers && IsRecent(_forMembers) ? _forMembers.Last : _ofAll.Count >= ManyInARow ? _ofAll.Last : null;
        }
    }

    /// <summary>Takes what the kernel said to one datagram.</summary>
    public void Note(NetAddress to, SocketError outcome)
    {
        // A buffer is full of what waits for silent neighbours, which is not this machine's fault.
        if (outcome == SocketError.WouldBlock || (outcome == SocketError.Success && _ofAll.Count == 0))
            return;
        var now = clock.Now();
        lock (_gate)
        {
            if (outcome == SocketError.Success)
            {
                _ofAll = default;
                return;
            }
            _ofAll = new(_ofAll.Count + 1, new(outcome, to), now);
            if (isMember(to))
                _forMembers = _ofAll with { Count = IsRecent(_forMembers) ? _forMembers.Count + 1 : 1 };
        }
        if (Current is not { } refusal || (_toldAt is { } told && now - told < TellPeriod))
            return;
        _toldAt = now;
        tell(refusal);
    }

    private bool IsRecent(Streak streak) => clock.Now() - streak.At < Memory;

    private readonly record struct Streak(long Count, SendRefusal? Last, Instant At);
}
