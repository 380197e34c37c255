using Crux.Intent;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Load;
using Google.Protobuf;

namespace Crux.Scheduling.Proctor;

/// <summary>Gives one service's facts to its <see cref="Scaler"/>, and keeps the record of what that decides.</summary>
/// <param name="first">The stored record, or a new one.</param>
internal sealed class ScaledService(CountRecord first)
{
    /// <summary>Older decisions are forgotten.</summary>
    private const int MaxDecisions = 8;

    /// <summary>A longer reason is cut.</summary>
    private const int MaxProblemLength = 300;

    /// <summary>Requests wait so long after a failed start, since the next attempt may succeed.</summary>
    private static readonly TimeSpan FailureGrace = TimeSpan.FromSeconds(3);

    /// <summary>A little less than a request waits in the ingress, so that the alert follows the first refusal closely.</summary>
    private static readonly TimeSpan WakeLimit = TimeSpan.FromSeconds(50);

    private readonly Scaler _scaler = new(first.Count);
    private CountDecision? _rise;
    private Instant? _failingSince,
        _awaitedSince;
    private string _shortage = "";
    private bool _hasScaled;

    /// <summary>It lacks a rise until that is known to have room. Nobody changes it.</summary>
    public CountRecord Record { get; private set; } = first;

    public int Count => _scaler.Count;

    /// <summary>Whether it waits for the plan of a higher count.</summary>
    public bool IsRising => _rise is not null;

    /// <param name="outcome">Null before its first plan.</param>
    /// <param name="adopts">Whether more instances may run than this proctor has asked for.</param>
    public LoadStatus Look(LoadFacts facts, ServiceOutcome? outcome, Situation situation, bool adopts)
    {
        var statement = facts.Statement;
        // Those of a fixed count stay, when a 'scale' line takes its place.
        if (adopts || (statement.Program.Load.Scales && !_hasScaled))
            _scaler.Adopt(
                statement,
                situation.Book.InstancesOf(statement.Name).DistinctBy(it => it.Assignment.Index).Count()
            );
        _hasScaled = statement.Program.Load.Scales;

        if (situation.Restraint != Restraint.Starting && _rise is null)
        {
            Decide(facts, outcome, situation);
            NoteFailure(facts, outcome, situation);
        }
        var (load, limitMillis) = (facts.Load, statement.Program.CpuMillis);
        return new(Record, _scaler.Limit)
        {
            CpuPercent =
                load.Warm > 0 && limitMillis > 0
                    ? (int)Math.Round(100 * load.CpuMillis / limitMillis / (load.Warm + load.Cold))
                    : null,
            Requests = facts.HasAllRequests ? load.Requests : null,
            Shortage = _shortage,
            IsLateToWake = situation.Now >= _awaitedSince + WakeLimit,
        };
    }

    /// <summary>Ends a rise with the plan that was made for it. The count keeps only what has a node.</summary>
    public void EndRise(ServiceOutcome? outcome, Instant now)
    {
        var rise = _rise!;
        _rise = null;
        if (outcome?.Plan is { Unplaced: > 0 } plan)
        {
            _shortage = plan.Rules.LastOrDefault(rule => rule.Removed > 0).Rule ?? "";
            _scaler.Trim(Math.Max(rise.From, plan.Slots.Count), now);
        }
        if (Count != rise.From)
            Note(new(rise) { To = Count });
    }

    private void Decide(LoadFacts facts, ServiceOutcome? outcome, Situation situation)
    {
        var before = Count;
        if (_scaler.Look(facts, situation.Now) is not { } reason)
        {
            if (Record.Count != Count)
                Record = new(Record) { Count = Count };
            return;
        }
        var decision = new CountDecision
        {
            UnixMs = situation.NowUnixMs,
            From = before,
            To = Count,
            Reason = reason,
        };
        // What 'min' or a waiting request asks for is wanted, also if no node has room.
        if (Count > before && before >= Math.Max(1, facts.Statement.Min))
            _rise = decision;
        else
            Note(decision);
        if (Count == 0 && outcome?.Plan?.Slots is [var last, ..])
            Record = new(Record) { NodeId = ByteString.CopyFrom(last.Node.ToArray()) };
    }

    private void Note(CountDecision decision)
    {
        var next = new CountRecord(Record) { Count = decision.To };
        next.Decisions.Insert(0, decision);
        if (next.Decisions.Count > MaxDecisions)
            next.Decisions.RemoveAt(MaxDecisions);
        Record = next;
    }

    // The first reason stays until an instance serves, so a crash loop writes to the store once.
    private void NoteFailure(LoadFacts facts, ServiceOutcome? outcome, Situation situation)
    {
        if (!facts.Statement.Sleeps || Count == 0 || outcome is not { Plan: not null, ServingIndexes: 0 })
        {
            _failingSince = null;
            _awaitedSince = null;
            if (Record.WakeProblem.Length > 0)
                Record = new(Record) { WakeProblem = "" };
            return;
        }
        if (facts.Load.ActiveNodes > 0)
            _awaitedSince ??= situation.Now;
        if (Record.WakeProblem.Length > 0 || Troubles.FindStartFailure(outcome, situation) is not { } problem)
            return;
        _failingSince ??= situation.Now;
        if (situation.Now >= _failingSince + FailureGrace)
            Record = new(Record) { WakeProblem = problem[..Math.Min(problem.Length, MaxProblemLength)] };
    }
}
