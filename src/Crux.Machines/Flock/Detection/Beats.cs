using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Detection;

/// <summary>What the beats of others tell: of the network, of this node's ears, and of their senders.</summary>
internal sealed class Beats(FlockState state, Observers observers, LossMeter loss, Hearing hearing, Laggards laggards)
{
    /// <summary>Takes a beat: its number, and what its sender says of its own line. True where that member seems sick, and it is for this node to try it.</summary>
    public bool Take(Slot from, ushort number, byte said)
    {
        var losesMany = from.BeatHeard != 0 && Count(from, gap: (ushort)(number - from.BeatHeard));
        // One bit more than the number has: 0 is for none yet.
        (from.BeatHeard, from.BeatHeardAt) = (0x1_0000u | number, state.Now);
        from.HearsPoorly = Hearing.SaysPoor(said);
        hearing.Heard(from);
        if (said is Hearing.Lags or Hearing.JudgesNobody)
            laggards.Add(from.Address);
        if (said == Hearing.JudgesNobody && observers.IsSmall)
            observers.Abstainers.Add(from.Address);
        return (losesMany && BeatsHere(from)) || (from.HearsPoorly && from.Rank < Observers.BeatObservers);
    }

    // Not by rank alone: where one observer stands on two of the first rings, one of a later ring gets beats too.
    private bool BeatsHere(Slot member) =>
        member.Rank != Slot.NotObserved && Array.IndexOf(observers.Of(member.Record), state.Self.Address) is >= 0 and < Observers.BeatObservers;

    private bool Count(Slot from, ushort gap)
    {
        loss.Heard(gap);
        // No more than were due: who is doubted sends many at once, which one short outage takes together.
        var lost = Math.Min(gap, (int)Math.Round((state.Now - from.BeatHeardAt) / observers.BeatInterval)) - 1;
        from.Dropouts = from.Dropouts.After(lost, loss.Usual);
        return from.Dropouts.AreMany;
    }
}
