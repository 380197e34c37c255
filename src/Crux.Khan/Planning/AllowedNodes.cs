using System.Collections;
using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>The nodes that one statement's rules allow, and which rule removed each of the others.</summary>
internal sealed class AllowedNodes
{
    private readonly BitArray _allowed;
    private readonly List<(string Rule, BitArray Members)> _sets = [];

    public AllowedNodes(Service service, int nodes, SetEvaluator sets)
    {
        _allowed = new(nodes, defaultValue: true);
        if (!sets.Active.HasAllSet())
            Restrict("draining", sets.Active);
        if (service.Within is not null)
            Restrict(service.Within.Text, sets.Evaluate(service.Within));
        if (service.On is not null)
            Restrict($"on {service.On.Text}", sets.Evaluate(service.On));
        foreach (var set in service.Where)
            Restrict($"where {set.Text}", sets.Evaluate(set));
        foreach (
            var set in service.Needs.Where(set => new BitArray(sets.Evaluate(set)).Not().And(_allowed).HasAnySet())
        )
            Restrict(set.Text, sets.Evaluate(set));
        Counted = SetEvaluator.SizeOf(_allowed);
        foreach (var key in service.Apart.Where(key => key != "node"))
            Restrict($"apart {key} (the node has no {key})", sets.Evaluate(new NodeSet.Label(key)));
    }

    /// <summary>The number of nodes that <c>on</c> and a percentage refer to.</summary>
    public int Counted { get; }

    /// <summary>How many nodes each rule removed, in the order in which they apply.</summary>
    public List<(string Rule, int Removed)> Rules { get; } = [];

    public bool Contains(int node) => _allowed[node];

    /// <summary>The first rule that removed a node; null if it is allowed.</summary>
    public string? FindRule(int node) => _sets.Find(set => !set.Members[node]).Rule;

    private void Restrict(string rule, BitArray members)
    {
        var before = SetEvaluator.SizeOf(_allowed);
        _sets.Add((rule, members));
        Rules.Add((rule, before - SetEvaluator.SizeOf(_allowed.And(members))));
    }
}
