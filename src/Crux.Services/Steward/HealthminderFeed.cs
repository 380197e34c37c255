using Crux.Machines.Registry;
using Crux.Services.Health;

namespace Crux.Services.Steward;

/// <summary>
/// Tells this node's healthminder what its steward takes in, in that order. Once the reeves of a rebuilding are through, when others are
/// heard after that or leave unheard, and where it was too busy to listen, it is given everything to compare.
/// </summary>
internal sealed class HealthminderFeed(HealthminderDriver? healthminder)
{
    /// <summary>Time between two comparisons: each costs as much as the registry is large.</summary>
    public static readonly TimeSpan ComparePause = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan PausePerMember = TimeSpan.FromMilliseconds(6);

    private bool _isBegun, _isMissed;
    // The most members whom the steward had not heard at once since it was compared last: of them nothing was taken back then.
    private int _unheard;
    private Instant _compareFrom;

    /// <summary>A term begins; <paramref name="isInherited"/>: with what the node knew before.</summary>
    public void Begin(bool isInherited) => (_isBegun, _isMissed, _unheard, _compareFrom) = (false, isInherited, int.MaxValue, default);

    /// <summary>The steward's term is over. It doesn't wait until the healthminder has heard that.</summary>
    public void End() => _ = healthminder?.ResignAsync();

    /// <summary>The steward has taken something in, or has just begun.</summary>
    public void Tell(Instant now, StewardMachine steward, IReadOnlyList<RegistryNews> news)
    {
        if (healthminder is null)
            return;
        var unheard = steward.Standing.Expected - steward.Standing.Heard;
        _unheard = Math.Max(_unheard, unheard);
        var compares = now >= _compareFrom && (_isMissed || (!steward.IsRebuilding && unheard < _unheard));
        if (news.Count == 0 && !compares && _isBegun)
            return;
        var isTaken = healthminder.TryHear([.. news], compares ? steward.State : null);
        _isBegun |= isTaken;
        if (!isTaken)
            _isMissed = true;
        else if (compares)
            (_isMissed, _unheard, _compareFrom) = (false, steward.IsRebuilding ? _unheard : unheard, now + PauseFor(steward.Standing.Expected));
    }

    private static TimeSpan PauseFor(int members) => PausePerMember * members > ComparePause ? PausePerMember * members : ComparePause;
}
