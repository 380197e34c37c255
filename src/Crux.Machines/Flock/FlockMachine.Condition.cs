using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock;

/// <content>How well this node is, and its lines to others: for its operator, who asks (ADR 0068).</content>
public sealed partial class FlockMachine
{
    /// <summary>The members whose lines tell of this node's own: those whose beats it gets, eight at most; and others that it watches, where those are not three.</summary>
    public IReadOnlyList<NetAddress> UsualLines => _detection.Lines.Usual;

    /// <summary>The evicted nodes that must answer for long before they are members again.</summary>
    public IReadOnlyList<KeptOut> KeptOut => _census.Relapses.ListKeptOut();

    /// <summary>Lets one of <see cref="KeptOut"/> return as soon as after a single eviction. Every member must be told.</summary>
    public void NoteNeeded(NetAddress address) => _census.Relapses.NoteNeeded(address);

    /// <summary>What ails this node.</summary>
    public FlockCondition ConditionAt(Instant now) =>
        new(_state.Pace.IsNotable, _stalls?.Recent(now) ?? [], _detection.BeatsLost, _detection.DoubtedAt(now), _detection.OutageBefore(now));

    /// <summary>
    /// Measures what is lost on the way to a member, and on the way back. Call it once or more in each <see cref="FlockOptions.AskPeriod"/> until it returns a report:
    /// half a second, and three times that at most. That report is then given for two seconds, with no new test.
    /// </summary>
    public LineReport? TestLine(Instant now, NetAddress member, FlockOutbox outbox)
    {
        // Members greet an evicted node for each probe, which would pass for answers to its proof.
        if (_hasLeft || _state.AsideFor is not null || _probation.IsUnderWay)
            return LineReport.Without(member, Untested.NoMember);
        Enter(now, outbox);
        var report = _detection.Lines.Step(member);
        Step();
        return report;
    }
}
