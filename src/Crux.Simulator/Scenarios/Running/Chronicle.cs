using System.Globalization;

namespace Crux.Simulator.Scenarios.Running;

/// <summary>Looks at the world every few milliseconds, and remembers what is worth telling.</summary>
internal sealed class Chronicle(FlockSimulation world)
{
    /// <summary>Entries of a timeline; what is over is left out, and said so.</summary>
    public const int MaxEntries = 400;

    /// <summary>Points of a curve; beyond it every second one goes.</summary>
    public const int MaxPoints = 4_000;

    private readonly SortedSet<int> _settledSizes = [];
    private readonly List<TimelineEntry> _entries = [];
    private readonly List<ConvergencePoint> _points = [];
    private readonly SortedDictionary<int, NodeId> _leaders = [];
    private ulong[] _views = [];
    private int[] _viewsSeen = [];
    private int[]? _viewsBefore;
    private int _stride = 1;
    private int _glances;
    private bool _wasWhole;
    private long _version = -1;
    private (int Running, int Full) _counted;

    /// <summary>Since when all views are identical and full; null while they are not.</summary>
    public TimeSpan? FullSince { get; private set; }

    /// <summary>Since when all follow one leader.</summary>
    public TimeSpan? LeaderSince { get; private set; }

    /// <summary>Since when all follow one fenced leader.</summary>
    public TimeSpan? FencedSince { get; private set; }

    public int LeaderChanges { get; private set; }

    /// <summary>Whether anything is cut, or a flock is on several wires. Meanwhile no <see cref="LeaderChanges"/> are counted.</summary>
    public bool IsSplit { get; private set; }

    public IReadOnlyList<TimelineEntry> Entries => _entries;

    public IReadOnlyList<ConvergencePoint> Points => _points;

    public IReadOnlyList<int> SettledSizes => [.. _settledSizes];

    public Spread ViewsPerNode => Spread.Of(_viewsSeen.Take(world.Count).Select(count => (double)count));

    public bool IsMarked => _viewsBefore is not null;

    /// <summary>The most of any node that was there at the mark; null where there was none.</summary>
    public int? ViewChangesSinceMark => _viewsBefore?.Select((before, node) => _viewsSeen[node] - before).DefaultIfEmpty(0).Max();

    /// <summary>From here on views are counted anew for <see cref="ViewChangesSinceMark"/>.</summary>
    public void Mark()
    {
        // The world may not have been looked at yet.
        CountViews();
        _viewsBefore = [.. _viewsSeen];
    }

    public void Tell(string what)
    {
        if (_entries.Count == MaxEntries)
            return;
        _entries.Add(new TimelineEntry(world.Now.TotalSeconds, _entries.Count == MaxEntries - 1 ? "(and so on)" : what));
    }

    public void Look()
    {
        if (_version != world.Version)
            (_version, _counted) = (world.Version, Count());
        Plot(new ConvergencePoint(world.Now.TotalSeconds, _counted.Running, _counted.Full));
    }

    private (int Running, int Full) Count()
    {
        var (running, full, identical, agreed, fenced) = (0, 0, true, true, true);
        CountViews();
        var parts = world.Rest.Parts();
        IsSplit = world.Links.IsCut || (parts.Count > 1 && parts.DistinctBy(part => world.Nodes[part[0]].Flock).Count() < parts.Count);
        foreach (var part in parts)
        {
            var standing = world.Rest.StandingOf(part);
            running += part.Count;
            full += standing.Full;
            identical &= standing.IsIdentical;
            agreed &= standing.Leader is not null;
            fenced &= standing.IsFenced;
            if (standing.Leader is { } leader && !IsSplit)
                Follow(world.Nodes[part[0]].Flock, leader);
        }
        FullSince = identical && running > 0 ? FullSince ?? world.Now : null;
        LeaderSince = agreed && running > 0 ? LeaderSince ?? world.Now : null;
        FencedSince = fenced && running > 0 ? FencedSince ?? world.Now : null;
        if (identical != _wasWhole && running > 0)
            Tell(identical ? $"all {running} have the full view" : $"views differ: {full} of {running} see as many as there are");
        _wasWhole = identical && running > 0;
        return (running, full);
    }

    private void CountViews()
    {
        if (_views.Length < world.Count)
        {
            Array.Resize(ref _views, world.Count);
            Array.Resize(ref _viewsSeen, world.Count);
        }
        var lastSize = 0;
        for (var i = 0; i < world.Count; i++)
        {
            ref readonly var digest = ref world.Digests[i];
            var (hasChanged, hasOtherSize) = (digest.View != _views[i], digest.IsSettled && digest.Size != lastSize);
            // The node last: its memory is far away.
            if (!(hasChanged || hasOtherSize) || world.Nodes[i] is not { IsOn: true } node)
                continue;
            if (hasChanged)
                (_views[i], _viewsSeen[i]) = (digest.View, _viewsSeen[i] + 1);
            if (!hasOtherSize || node.IsOutcast)
                continue;
            _settledSizes.Add(digest.Size);
            lastSize = digest.Size;
        }
    }

    private void Follow(int flock, NodeId leader)
    {
        if (_leaders.TryGetValue(flock, out var was) && was == leader)
            return;
        if (_leaders.ContainsKey(flock))
            LeaderChanges++;
        _leaders[flock] = leader;
        Tell(string.Create(CultureInfo.InvariantCulture, $"all follow node{world.IndexOf(leader)}"));
    }

    private void Plot(ConvergencePoint point)
    {
        if (_glances++ % _stride != 0)
            return;
        if (_points.Count == MaxPoints)
        {
            for (var i = 0; i < MaxPoints / 2; i++)
                _points[i] = _points[2 * i];
            _points.RemoveRange(MaxPoints / 2, MaxPoints / 2);
            _stride *= 2;
        }
        _points.Add(point);
    }
}
