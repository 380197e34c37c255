using System.Collections;
using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>The nodes that one statement's rules allow, and which rule removed each of the others.</summary>
internal sealed class AllowedNodes
{
    public const string Draining = ServicePlan.DrainingRule;

    private readonly BitArray _allowed;
    private readonly List<(string Rule, BitArray Members)> _sets = [];

    public AllowedNodes(Service service, int nodes, SetEvaluator sets)
    {
        _allowed = new(nodes, defaultValue: true);
        if (!sets.Active.HasAllSet())
            Restrict(Draining, sets.Active);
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

    /// <summary>Leaves only the node of a service's named volumes.</summary>
    public void RestrictTo(VolumeHome home, NodeTable nodes)
    {
        var only = new BitArray(nodes.Count);
        if (home.Node is { } node && nodes.Has(node))
            only[nodes.IndexOf(node)] = true;
        Restrict(home.Node is { } wanted && !nodes.Has(wanted) ? $"{home.Rule}, which is away" : home.Rule, only);
        // No set has a draining node, so that node itself checks what the service needs.
        if (home.DespiteDrain)
            _allowed.Or(new BitArray(nodes.Active).Not().And(only));
    }

    /// <summary>No set has a draining node, so that node itself checks what the service needs.</summary>
    public void AdmitIfDraining(int node, NodeTable nodes) => _allowed[node] |= !nodes.Active[node];

    private void Restrict(string rule, BitArray members)
    {
        var before = SetEvaluator.SizeOf(_allowed);
        _sets.Add((rule, members));
        Rules.Add((rule, before - SetEvaluator.SizeOf(_allowed.And(members))));
    }
}
