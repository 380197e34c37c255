using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;

namespace Crux.Scheduling.Proctor;

/// <summary>Carries out <c>crux rebalance</c>: it offers each service a few moves, until a whole round has moved nothing.</summary>
internal sealed class Rebalancer(ServiceQueue queue)
{
    /// <summary>How many instances move at a time, and how many services are looked at in each period.</summary>
    private const int MaxMoves = 4,
        MaxLooks = 256;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100);

    private readonly SortedSet<string> _open = new(StringComparer.Ordinal);
    private long _revision;
    private bool _hasMoved,
        _isDone;
    private int _replacing,
        _rolling;

    public Instant Due { get; private set; } = Instant.Never;

    /// <summary>Ends the request, unless there is a newer one; null while instances are left to move.</summary>
    public InfoTransaction? Completion =>
        _isDone ? new([new(IntentKeys.Rebalance, _revision)], [new(IntentKeys.Rebalance, null)]) : null;

    /// <summary>
    /// How many instances the next service may move. A rollout keeps its old instances where they are, so a rebalance waits for it.
    /// </summary>
    public int MovesIn(Situation situation) =>
        _revision == 0 || _isDone || _rolling > 0 || situation.Restraint != Restraint.None
            ? 0
            : Math.Max(0, MaxMoves - _replacing);

    /// <summary>Call it at the start of each step.</summary>
    public void Look(Situation situation)
    {
        if (situation.Intent.Rebalance != _revision)
        {
            _revision = situation.Intent.Rebalance;
            _hasMoved = true;
            _isDone = false;
            _open.Clear();
            Due = situation.Now;
        }
        if (_revision == 0 || _isDone)
            Due = Instant.Never;
        if (situation.Now < Due)
            return;
        Due = situation.Now + LookPeriod;
        if (MovesIn(situation) == 0)
            return;
        if (_open.Count == 0 && _hasMoved)
        {
            _open.UnionWith(situation.Catalog.Services.Keys);
            _hasMoved = false;
        }
        _isDone = _open.Count == 0 && _replacing == 0;
        queue.Touch(_open.Take(MaxLooks));
    }

    /// <summary>Call it after each step of a service.</summary>
    public void Note(ServiceOutcome? before, ServiceOutcome after, int offeredMoves)
    {
        _replacing += after.Replacing - (before?.Replacing ?? 0);
        _rolling += IsRolling(after) - IsRolling(before);
        if (after.Plan is { Rebalanced: > 0 })
        {
            _hasMoved = true;
            _open.Add(after.Name);
        }
        else if (offeredMoves > 0 && after.Replacing == 0)
        {
            _open.Remove(after.Name);
        }

        static int IsRolling(ServiceOutcome? outcome) => outcome?.Versions?.Record?.IsGuarded == true ? 1 : 0;
    }
}
