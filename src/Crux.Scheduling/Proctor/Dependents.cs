using Crux.Khan.Model;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>Which services read the nodes or the readiness of which others.</summary>
internal sealed class Dependents
{
    private readonly Dictionary<string, (Service Statement, string[] Needs)> _needs = [];
    private NameIndex<string> _dependents = new();

    public IEnumerable<string> Of(string service) => _dependents[service];

    /// <summary>Those that depend on a service, directly or through others.</summary>
    public List<string> AllAfter(string service)
    {
        List<string> found = [.. Of(service)];
        var seen = found.ToHashSet();
        for (var next = 0; next < found.Count; next++)
            found.AddRange(Of(found[next]).Where(seen.Add));
        return found;
    }

    public IEnumerable<string> SidecarsOf(string service) =>
        Of(service).Where(name => _needs[name].Statement.Program.Beside == service);

    /// <summary>Records a service's present statement, and returns the services that it depends on.</summary>
    /// <param name="statement">Null if it has none.</param>
    public IReadOnlyList<string> Note(string name, Service? statement)
    {
        var known = _needs.GetValueOrDefault(name);
        if (ReferenceEquals(known.Statement, statement))
            return known.Needs ?? [];
        foreach (var need in known.Needs ?? [])
            _dependents = _dependents.Remove(need, name);
        _needs.Remove(name);
        if (statement is null)
            return [];

        string[] needs = [.. statement.PlacedAfter().Union(statement.After.Select(it => it.Service))];
        foreach (var need in needs)
            _dependents = _dependents.Add(need, name);
        _needs[name] = (statement, needs);
        return needs;
    }
}
