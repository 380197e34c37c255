using System.Collections;
using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>Plans one service: filters the nodes, keeps the instances that may stay, and places the rest.</summary>
internal sealed class ServicePlanner(Service service, NodeTable nodes, SetEvaluator sets, IEnumerable<(int Node, string Reason)> refusals, IEnumerable<(Slot Slot, string Rule)> bound)
{
    private const int MaxVolumesNamed = 10;

    private readonly BitArray _allowed = new(nodes.Count, defaultValue: true);
    private readonly List<(string Rule, int Removed)> _rules = [];
    private readonly Occupancy _occupancy = new(service, nodes, sets);
    private readonly Dictionary<int, string> _refusals = refusals.ToDictionary();
    private readonly Dictionary<int, (Slot Slot, string Rule)> _bound = bound.DistinctBy(it => it.Slot.Index).OrderBy(it => it.Slot.Index).ToDictionary(it => it.Slot.Index);

    /// <summary>The node of each index.</summary>
    private readonly SortedDictionary<int, int> _placed = [];

    /// <summary>The nodes that may get a new instance.</summary>
    private IEnumerable<int> Candidates => Enumerable.Range(0, nodes.Count).Where(node => _allowed[node] && !_refusals.ContainsKey(node));

    /// <summary>With this many instances, its horde's quota allows no further one.</summary>
    public int Room { get; init; } = int.MaxValue;

    public ServicePlan Plan(IEnumerable<Slot> present, int maxMoves)
    {
        if (!sets.Active.HasAllSet())
            Restrict("draining", sets.Active);
        if (service.Within is not null)
            Restrict(service.Within.Text, sets.Evaluate(service.Within));
        if (service.On is not null)
            Restrict($"on {service.On.Text}", sets.Evaluate(service.On));
        foreach (var set in service.Where)
            Restrict($"where {set.Text}", sets.Evaluate(set));
        foreach (var set in service.Needs.Where(set => new BitArray(sets.Evaluate(set)).Not().And(_allowed).HasAnySet()))
            Restrict(set.Text, sets.Evaluate(set));
        present = _bound.Values.Select(it => it.Slot).Where(slot => nodes.Has(slot.Node)).Concat(present.Where(slot => !_bound.ContainsKey(slot.Index)));
        var allowed = SetEvaluator.SizeOf(_allowed);
        var wanted = service.On is not null ? allowed : (int)Math.Clamp(sets.Evaluate(service.Count, allowed, service.Within), service.Min, service.Max);
        foreach (var key in service.Apart.Where(key => key != "node"))
            Restrict($"apart {key} (the node has no {key})", sets.Evaluate(new NodeSet.Label(key)));

        var moves = 0;
        if (service.On is null)
        {
            Keep(present.Where(slot => slot.Index < wanted));
            PlaceMissing(wanted);
            // To move an exclusive instance interrupts its service.
            moves = maxMoves > 0 && service.Program is { IsExclusive: false, IsJob: false, Volumes.Count: 0 } ? Rebalance(maxMoves) : 0;
        }
        else
        {
            Keep(present.DistinctBy(slot => slot.Node));
            FillEveryNode();
        }
        if (_placed.Count < wanted)
            ExplainShortfall(wanted);
        return new ServicePlan(service, wanted, [.. _placed.Select(it => new Slot(service.Name, it.Key, nodes[it.Value].Id))], _rules, moves);
    }

    private void Restrict(string rule, BitArray members)
    {
        var before = SetEvaluator.SizeOf(_allowed);
        _rules.Add((rule, before - SetEvaluator.SizeOf(_allowed.And(members))));
    }

    private void Keep(IEnumerable<Slot> present)
    {
        foreach (var slot in present)
        {
            var node = nodes.IndexOf(slot.Node);
            if (_allowed[node] && _occupancy.FindObstacle(node) is null && _placed.TryAdd(slot.Index, node))
                _occupancy.Add(node);
        }
    }

    private void PlaceMissing(int wanted)
    {
        if (_placed.Count == wanted)
            return;
        var picker = new NodePicker(Candidates, nodes, _occupancy);
        foreach (var index in Enumerable.Range(0, wanted).Where(index => !_placed.ContainsKey(index) && !_bound.ContainsKey(index)))
        {
            if (_placed.Count >= Room || picker.Place() is not { } node)
                return;
            _placed[index] = node;
        }
    }

    private void FillEveryNode()
    {
        var index = 0;
        foreach (var node in Candidates.Except([.. _placed.Values]).Where(node => _placed.Count < Room && _occupancy.FindObstacle(node) is null))
        {
            while (_bound.ContainsKey(index) || !_placed.TryAdd(index, node))
                index++;
            _occupancy.Add(node);
        }
    }

    // An instance moves only to a strictly better node, so repeated plans come to rest.
    private int Rebalance(int maxMoves)
    {
        var candidates = Candidates.ToList();
        var settled = new HashSet<int>();
        var moves = 0;
        foreach (var (index, node) in _placed.Reverse().ToList())
        {
            if (moves == maxMoves || settled.Contains(node))
                continue;
            _occupancy.Remove(node);
            var best = candidates.Where(other => _occupancy.FindObstacle(other) is null).Prepend(node).MinBy(_occupancy.RankOf);
            _occupancy.Add(_placed[index] = best);
            if (best == node)
                settled.Add(node);
            else
                moves++;
        }
        return moves;
    }

    private void ExplainShortfall(int wanted)
    {
        var served = service.On is null ? [] : _placed.Values.ToHashSet();
        var obstacles = Enumerable.Range(0, nodes.Count).Where(node => _allowed[node] && !served.Contains(node))
            .Select(node => _placed.Count >= Room ? "the horde's quota is used up" : _refusals.TryGetValue(node, out var reason) ? $"refused by the node: {reason}" : _occupancy.FindObstacle(node));
        _rules.AddRange(obstacles.OfType<string>().CountBy(rule => rule).Select(it => (it.Key, it.Value)));
        var held = _bound.Where(it => service.On is null && it.Key < wanted && !_placed.ContainsKey(it.Key))
            .Select(it => it.Value.Rule + (nodes.Has(it.Value.Slot.Node) ? "" : ", which is away")).Take(MaxVolumesNamed).ToList();
        if (held.Count > 0)
            _rules.Add((string.Join("; ", held), Math.Max(1, nodes.Count - _rules.Sum(rule => rule.Removed))));
    }
}
