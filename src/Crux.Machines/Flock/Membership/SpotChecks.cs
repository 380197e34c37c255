using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Flock.Membership;

/// <summary>
/// Which members of a large flock are asked when others call them unreachable. Where a partition heals each side says that of all of the
/// other, and each member has to hear it once, not from thousands. What is not looked into is not believed: comparisons bring it again.
/// </summary>
internal sealed class SpotChecks(FlockState state)
{
    /// <summary>Members that are asked whoever they are, at once and a second.</summary>
    public const int Always = 16;

    /// <summary>Beyond those, a member is asked by about so many of those that reach it.</summary>
    public const int Askers = 128;

    /// <summary>Where so many more became unreachable than came back, one soon after the other, the network is splitting, and all that is said of it is looked into.</summary>
    public const int Convincing = 8;

    private readonly TokenBucket _always = new(Always, Always);
    private Instant _partedUntil;
    private Instant _lostAt;
    private int _lost;

    private int LostOfLate => state.Now - _lostAt < Survey.FindingLife ? _lost : 0;

    /// <summary>A member of this view has another status.</summary>
    public void Note(RecordStatus before, RecordStatus after)
    {
        if ((before, after) is (RecordStatus.Alive, RecordStatus.Unreachable))
            (_lost, _lostAt) = (Math.Min(LostOfLate + 1, 2 * Convincing), state.Now);
        else if ((before, after) is (RecordStatus.Unreachable, RecordStatus.Alive))
            _lost = Math.Max(_lost - 1, 0);
    }

    /// <summary>Whether bad news of a member that seems well is to be looked into now.</summary>
    public bool Picks(in MemberRecord said)
    {
        var view = state.View;
        if (said.Status != RecordStatus.Unreachable || view.LiveCount <= Rumors.LargeFlock)
            return true;
        // Only a large other side tells so many that a few of them will do. What a single rack says, its few partners have to ask.
        if (view.LiveCount - view.ReachableCount > state.Options.PartitionFraction * view.LiveCount)
            _partedUntil = state.Now + Survey.FindingLife;
        return state.Now >= _partedUntil || LostOfLate >= Convincing
            || Mix.Two(said.Salt, state.Gate.Salt) % (ulong)view.ReachableCount < Askers || _always.TryTake(state.Now);
    }
}
