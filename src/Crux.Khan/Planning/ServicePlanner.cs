using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>Plans one service: filters the nodes, keeps the instances that may stay, and places the rest.</summary>
internal sealed class ServicePlanner
{
    private const int MaxVolumesNamed = 10;

    private readonly ServiceInput _input;
    private readonly Service _service;
    private readonly NodeTable _nodes;
    private readonly SetEvaluator _sets;
    private readonly AllowedNodes _allowed;
    private readonly ExcludedNodes _excluded;
    private readonly Occupancy _occupancy;
    private readonly NodeChoice _choice;
    private readonly IndexChoice _indexes;
    private readonly Dictionary<int, (Slot Slot, string Rule)> _bound;
    private readonly int _wanted;

    /// <summary>The node of each index.</summary>
    private readonly SortedDictionary<int, int> _placed = [];

    /// <param name="nodesOf">The nodes of another service.</param>
    public ServicePlanner(
        ServiceInput input,
        NodeTable nodes,
        Func<string, IEnumerable<int>> nodesOf,
        ExcludedNodes excluded
    )
    {
        _sets = new SetEvaluator(nodes, nodesOf);
        _input = input;
        _service = input.Service;
        _nodes = nodes;
        _allowed = new AllowedNodes(_service, nodes.Count, _sets);
        if (input.Home is { } home)
            _allowed.RestrictTo(home, nodes);
        foreach (var node in input.DespiteDrain.Where(nodes.Has))
            _allowed.AdmitIfDraining(nodes.IndexOf(node), nodes);
        _excluded = excluded;
        _occupancy = new Occupancy(_service, nodes, _sets, excluded);
        _choice = new NodeChoice(
            input,
            nodes,
            _allowed,
            _occupancy,
            HomeNodes.Of(input, nodes, _sets, nodesOf),
            excluded
        );
        _bound = (_service.Program.HasStorage ? input.Bound : [])
            .DistinctBy(it => it.Slot.Index)
            .OrderBy(it => it.Slot.Index)
            .ToDictionary(it => it.Slot.Index);
        _wanted = _service.On is not null
            ? _allowed.Counted
            : (int)
                Math.Clamp(
                    _sets.Evaluate(_service.Count, _allowed.Counted, _service.Within),
                    _service.Min,
                    _service.Max
                );
        _indexes = new IndexChoice(input, _wanted);
    }

    /// <summary>With this many instances, its horde's quota allows no further one.</summary>
    public int Room { get; init; } = int.MaxValue;

    /// <summary>
    /// Whether any indexes will do. When a lost node shrinks a percentage, the instances that are left then simply stay.
    /// Storage and the results of jobs belong to their index, so those count from 0 without a gap.
    /// </summary>
    private bool AllowsGaps =>
        _service.On is not null || (_service.CountsNodes && _service.Program is { IsJob: false, HasStorage: false });

    // To move an exclusive instance interrupts its service. Clients know a fixed port by the address of its node.
    private bool MayRebalance =>
        _service is { On: null, Program: { IsExclusive: false, IsStopFirst: false, IsJob: false, HasStorage: false } }
        && !_service.Program.FixedPorts.Any();

    /// <summary>The indexes of present instances that have no node yet. Their replacements take them over.</summary>
    private IEnumerable<int> Displaced =>
        _input.Present.Select(slot => slot.Index).Where(index => !_placed.ContainsKey(index)).Order();

    public ServicePlan Plan()
    {
        var present = _bound
            .Values.Select(it => it.Slot)
            .Where(slot => _nodes.Has(slot.Node))
            .Concat(_input.Present.Where(slot => !_bound.ContainsKey(slot.Index)));
        var moves = 0;
        if (_service.On is null)
        {
            Keep(AllowsGaps ? ByNeed(present) : present.Where(slot => _indexes.Contains(slot.Index)));
            PlaceMissing();
            MoveCrashing();
            if (_input.MaxRebalanceMoves > 0 && MayRebalance)
                moves = Rebalance(_input.MaxRebalanceMoves);
        }
        else
        {
            Keep(present.DistinctBy(slot => slot.Node));
            FillEveryNode();
        }
        if (_placed.Count < _wanted)
            ExplainShortfall();
        else
            ExplainExcluded();

        var slots = _placed.Select(it => new Slot(_service.Name, it.Key, _nodes[it.Value].Id)).ToList();
        var plan = new ServicePlan(_service, _wanted, slots, _allowed.Rules, moves)
        {
            Misplaced = FindMisplaced(),
            CanSpread = CanSpread(),
            AllowedNodes = _allowed.Counted,
            CountedSets = [.. _service.Count.Sets.Select(set => SetEvaluator.SizeOf(_sets.Evaluate(set)))],
        };
        _occupancy.Release();
        return plan;
    }

    // It keeps the order among the slots of one index.
    private IEnumerable<Slot> ByNeed(IEnumerable<Slot> present) =>
        present
            .GroupBy(slot => slot.Index)
            .OrderBy(slots =>
                (slots.All(slot => _input.Expendable.Contains(slot.Node)), _input.Broken.Contains(slots.Key), slots.Key)
            )
            .SelectMany(slots => slots);

    private void Keep(IEnumerable<Slot> present)
    {
        foreach (var slot in present.TakeWhile(_ => _placed.Count < _wanted))
        {
            var node = _nodes.IndexOf(slot.Node);
            if (_allowed.Contains(node) && _occupancy.FindObstacle(node) is null && _placed.TryAdd(slot.Index, node))
                _occupancy.Add(node);
        }
    }

    private void PlaceMissing()
    {
        if (_placed.Count == _wanted)
            return;
        // An instance beyond a count that the nodes have shrunk keeps running, so 'apart' and its ports still count.
        if (_service.CountsNodes && !AllowsGaps)
        {
            foreach (var slot in _input.Present.Where(slot => slot.Index >= _wanted).DistinctBy(slot => slot.Index))
                _occupancy.Add(_nodes.IndexOf(slot.Node));
        }
        using var nodes = _choice.Place(_wanted - _placed.Count).GetEnumerator();
        foreach (var index in FreeIndexes().TakeWhile(_ => _placed.Count < _wanted))
        {
            if (_placed.Count >= Room || !nodes.MoveNext())
                return;
            _placed[index] = nodes.Current;
        }
    }

    private void MoveCrashing()
    {
        foreach (var slot in _input.Moving.OrderBy(slot => slot.Index))
        {
            if (!_placed.TryGetValue(slot.Index, out var node) || _nodes[node].Id != slot.Node)
                continue;
            _occupancy.Remove(node);
            if (_choice.PlaceOnPreferred() is { } other)
                _placed[slot.Index] = other;
            else
                _occupancy.Add(node);
        }
    }

    private void FillEveryNode()
    {
        using var indexes = FreeIndexes().GetEnumerator();
        foreach (var node in _choice.Candidates.Except([.. _placed.Values]))
        {
            if (_placed.Count >= Room || _occupancy.FindObstacle(node) is not null || !indexes.MoveNext())
                continue;
            _placed[indexes.Current] = node;
            _occupancy.Add(node);
        }
    }

    private IEnumerable<int> FreeIndexes()
    {
        var indexes = AllowsGaps ? Displaced.ToList().Concat(Enumerable.Range(0, int.MaxValue)) : _indexes.All;
        return indexes.Where(index =>
            !_placed.ContainsKey(index) && !_bound.ContainsKey(index) && !_input.Pinned.Contains(index)
        );
    }

    private List<Misplacement> FindMisplaced()
    {
        var served = _service.On is null ? [] : _placed.Values.ToHashSet();
        var misplaced = _input
            .Present.DistinctBy(slot => slot.Index)
            .Where(slot => !_placed.ContainsKey(slot.Index) && !served.Contains(_nodes.IndexOf(slot.Node)))
            .Where(slot => _service.CountsNodes || _indexes.Contains(slot.Index))
            .OrderBy(slot => slot.Index)
            .ToList();
        if (misplaced.Count == 0)
            return [];
        // With the other services everywhere, only rules about the node itself remove it.
        var everywhere = new SetEvaluator(_nodes, _ => Enumerable.Range(0, _nodes.Count));
        var withOthers = _service.On is null ? null : new AllowedNodes(_service, _nodes.Count, everywhere);
        return misplaced.ConvertAll(slot => Explain(slot, withOthers));
    }

    private Misplacement Explain(Slot slot, AllowedNodes? withOthers)
    {
        var node = _nodes.IndexOf(slot.Node);
        var rule = _allowed.FindRule(node);
        if (withOthers is not null && rule is not null)
            return new(
                slot,
                withOthers.Contains(node) ? MisplacementKind.LeftBehind : MisplacementKind.NodeRemoved,
                rule
            );
        var isSurplus = _service.On is null && (AllowsGaps ? _placed.Count == _wanted : !_indexes.Contains(slot.Index));
        if (!isSurplus)
            return new(
                slot,
                MisplacementKind.NoOtherNode,
                rule ?? _occupancy.FindObstacle(node) ?? "no node can take it"
            );
        return rule is null
            ? new(slot, MisplacementKind.BeyondCount, $"the count is {_wanted} with today's nodes")
            : new(slot, MisplacementKind.NodeRemoved, rule);
    }

    // An instance moves only to a strictly better node, so repeated plans come to rest.
    private int Rebalance(int maxMoves)
    {
        var candidates = _choice.Preferred.ToList();
        var settled = new HashSet<int>();
        var moves = 0;
        foreach (var (index, node) in _placed.Reverse().ToList())
        {
            if (moves == maxMoves || settled.Contains(node))
                continue;
            _occupancy.Remove(node);
            var best = candidates
                .Where(other => _occupancy.FindObstacle(other) is null)
                .Prepend(node)
                .MinBy(_occupancy.RankOf);
            _occupancy.Add(_placed[index] = best);
            if (best == node)
                settled.Add(node);
            else
                moves++;
        }
        return moves;
    }

    private bool CanSpread()
    {
        if (!MayRebalance || _placed.Count < 2)
            return false;
        var used = _placed.Values.ToHashSet();
        return used.Count < _placed.Count
            && _choice.Preferred.Any(node => !used.Contains(node) && _occupancy.FindObstacle(node) is null);
    }

    private void ExplainExcluded()
    {
        var rules = _excluded.All.Where(_allowed.Contains).CountBy(node => _excluded.FindBar(node)!);
        _allowed.Rules.AddRange(rules.Select(it => (it.Key, it.Value)));
    }

    private void ExplainShortfall()
    {
        var served = _service.On is null ? [] : _placed.Values.ToHashSet();
        var obstacles = Enumerable
            .Range(0, _nodes.Count)
            .Where(node => _allowed.Contains(node) && !served.Contains(node))
            .Select(node =>
                _placed.Count >= Room ? "the horde's quota is used up"
                : _input.Pinned.Count > 0 ? "moving an exclusive instance interrupts it, and nobody has asked for that"
                : _choice.FindBar(node) ?? _occupancy.FindObstacle(node)
            );
        _allowed.Rules.AddRange(obstacles.OfType<string>().CountBy(rule => rule).Select(it => (it.Key, it.Value)));
        var held = _bound
            .Where(it => _service.On is null && it.Key < _wanted && !_placed.ContainsKey(it.Key))
            .Select(it => it.Value.Rule + (_nodes.Has(it.Value.Slot.Node) ? "" : ", which is away"))
            .Take(MaxVolumesNamed)
            .ToList();
        if (held.Count > 0)
            _allowed.Rules.Add(
                (string.Join("; ", held), Math.Max(1, _nodes.Count - _allowed.Rules.Sum(rule => rule.Removed)))
            );
    }
}
