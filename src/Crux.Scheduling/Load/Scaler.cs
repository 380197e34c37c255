using Crux.Khan.Model;
using static System.FormattableString;

namespace Crux.Scheduling.Load;

/// <summary>Decides the count of one service from its load. It goes up at once and in proportion, and down slowly.</summary>
/// <remarks>For a service that only sleeps, 1 means awake. The timers begin anew with each proctor, which delays a fall.</remarks>
internal sealed class Scaler(int count)
{
    /// <summary>The count rises when the load is this much of the target.</summary>
    public const double RaiseAbove = 1.1;

    /// <summary>A lower count must leave the load under this much of the target.</summary>
    private const double LowerBelow = 0.9;

    /// <summary>Instances that use this much of their CPU limit hide how much more they need, so their number doubles.</summary>
    private const double Saturated = 0.95;

    /// <summary>The count rises only while this share of it serves. So instances that hang or crash stop the growth.</summary>
    private const double MustServe = 0.75;

    /// <summary>Until then, measurements of CPU are partly from before a new instance took its share.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RoomRetry = TimeSpan.FromSeconds(10);

    private Instant? _idleSince,
        _lowSince;
    private Instant _settledAt,
        _roomRetryAt;
    private int _serving,
        _peakWhileLow;

    public int Count { get; private set; } = count;

    /// <summary>Why the last look has not given the count that the load asks for.</summary>
    public LoadLimit Limit { get; private set; }

    /// <summary>The lowest count while it is awake.</summary>
    public static int LeastOf(Service statement) => Math.Min(Math.Max(1, statement.Min), MostOf(statement));

    /// <summary>Takes over the instances that run, if they are more.</summary>
    public void Adopt(Service statement, int running) => Count = Math.Max(Count, Math.Min(running, MostOf(statement)));

    /// <summary>Takes back the part of a rise for which the nodes or the quota have no room.</summary>
    public void Trim(int count, Instant now)
    {
        Count = count;
        Limit = LoadLimit.Room;
        _roomRetryAt = now + RoomRetry;
    }

    /// <summary>Looks at the load, and may change <see cref="Count"/>.</summary>
    /// <returns>The reason for a change; null if there is none.</returns>
    public string? Look(LoadFacts facts, Instant now)
    {
        var statement = facts.Statement;
        Limit = LoadLimit.None;
        if (facts.Serving > _serving)
            _settledAt = now + SettleTime;
        _serving = facts.Serving;

        if (Count == 0 && statement.Sleeps)
            return Wake(facts);
        var allowed = Math.Clamp(Count, LeastOf(statement), MostOf(statement));
        if (allowed != Count)
            return Set(allowed, "its statement has changed");
        return FallAsleep(facts, now) ?? (statement.Program.Load.Scales ? Scale(facts, now) : null);
    }

    private static int MostOf(Service statement) => statement.Program.Load.Scales ? statement.Max : 1;

    private static LoadLimit FindBarToFall(LoadFacts facts, bool isMeasured) =>
        facts.IsHeld ? LoadLimit.Hold
        : facts.IsRollingOut ? LoadLimit.Rollout
        : isMeasured ? LoadLimit.None
        : LoadLimit.Unmeasured;

    // Both give the number of instances at which the load would meet the target.
    private static double NeedByRequests(LoadFacts facts) =>
        facts.Statement.Program.Load.Requests is > 0 and var target ? facts.Load.Requests / target : 0;

    private static double NeedByCpu(LoadFacts facts) =>
        facts.Statement.Program is { Load.CpuPercent: > 0, CpuMillis: > 0 } program
            ? facts.Load.CpuMillis / (program.CpuMillis * program.Load.CpuPercent / 100.0)
            : 0;

    // A new version must show that it works while its operator is there, and not at the next request.
    private string? Wake(LoadFacts facts) =>
        facts.Load.ActiveNodes > 0 ? Set(1, "a request came")
        : facts.IsRollingOut ? Set(1, "a rollout began")
        : null;

    private string? FallAsleep(LoadFacts facts, Instant now)
    {
        // One that does not serve stays awake, so that its trouble stays visible. So does one that no node would take again.
        var isIdle = facts is { Statement.Sleeps: true, Load.ActiveNodes: 0, Serving: > 0, Unplaced: 0 };
        if (isIdle)
            Limit = FindBarToFall(facts, facts.HasAllRequests);
        _idleSince = isIdle && Limit == LoadLimit.None ? _idleSince ?? now : null;
        return now >= _idleSince + facts.Statement.Program.Load.SleepAfter ? Set(0, "no request came") : null;
    }

    private string? Scale(LoadFacts facts, Instant now)
    {
        var program = facts.Statement.Program;
        var byRequests = NeedByRequests(facts);
        var byCpu = facts.Load.CpuAt >= _settledAt ? NeedByCpu(facts) : 0;
        var usedShare = byCpu > 0 ? facts.Load.CpuMillis / program.CpuMillis / Math.Max(1, facts.Serving) : 0;
        if (usedShare >= Saturated)
            byCpu = Math.Max(byCpu, 2 * facts.Serving);

        var need = Math.Max(byRequests, byCpu);
        if (need <= Count * RaiseAbove)
            return Lower(facts, now);
        _lowSince = null;
        Limit = FindBarToRise(facts, now);
        if (Limit != LoadLimit.None)
            return null;
        var reason =
            byRequests >= byCpu
                ? Invariant($"{facts.Load.Requests:0} open requests")
                : Invariant($"{100 * usedShare:0}% CPU");
        return Set((int)Math.Min(Math.Ceiling(need), facts.Statement.Max), reason);
    }

    private LoadLimit FindBarToRise(LoadFacts facts, Instant now) =>
        Count >= facts.Statement.Max ? LoadLimit.Max
        : facts.IsHeld ? LoadLimit.Hold
        : now < _roomRetryAt || facts.Unplaced > 0 ? LoadLimit.Room
        : facts.Serving < MustServe * Count ? LoadLimit.NotServing
        : LoadLimit.None;

    private string? Lower(LoadFacts facts, Instant now)
    {
        var rule = facts.Statement.Program.Load;
        var need = Math.Max(NeedByRequests(facts), NeedByCpu(facts));
        var enough = (int)Math.Max(Math.Ceiling(need / LowerBelow), LeastOf(facts.Statement));
        if (enough >= Count)
        {
            _lowSince = null;
            return null;
        }

        // What is not measured may be busy.
        var isMeasured =
            facts.Serving >= Math.Max(1, Count - facts.Unplaced)
            && (rule.CpuPercent == 0 || facts.Load.Warm >= facts.Serving)
            && (rule.Requests == 0 || facts.HasAllRequests);
        Limit = FindBarToFall(facts, isMeasured);
        if (Limit != LoadLimit.None)
        {
            _lowSince = null;
            return null;
        }

        Limit = LoadLimit.Delay;
        _peakWhileLow = _lowSince is null ? enough : Math.Max(_peakWhileLow, enough);
        _lowSince ??= now;
        var half = (Count + 1) / 2;
        return now >= _lowSince + rule.DownAfter ? Set(Math.Max(_peakWhileLow, half), "the load stayed low") : null;
    }

    private string Set(int count, string reason)
    {
        Count = count;
        Limit = LoadLimit.None;
        _idleSince = count == 0 ? null : _idleSince;
        _lowSince = null;
        return reason;
    }
}
