using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>Finds the services and instances of a snapshot that a request asks for. It reads no instance of another list or node.</summary>
internal sealed class StateSelection
{
    private readonly ProctorSnapshot _snapshot;
    private readonly StateRequest _request;

    /// <summary>The instances of the request's node, by service; null if it names no node.</summary>
    private readonly ILookup<string, InstanceRecord>? _onNode;

    public StateSelection(ProctorSnapshot snapshot, StateRequest request)
    {
        _snapshot = snapshot;
        _request = request;
        if (request.Node.Length > 0)
            _onNode = FindNodes(request.Node)
                .SelectMany(node => node.Instances.Values)
                .ToLookup(record => record.Service);
    }

    private NodeBook Book => _snapshot.Situation.Book;

    /// <summary>By name.</summary>
    public IEnumerable<ServiceOutcome> Outcomes()
    {
        if (_request.OnlySummary)
            return [];
        var isWide = _request.Service.Length == 0 && (_onNode is null || _request.List.Length > 0);
        var candidates = isWide
            ? _snapshot.Outcomes.Values
            : Names()
                .Order(StringComparer.Ordinal)
                .Select(_snapshot.Outcomes.GetValueOrDefault)
                .OfType<ServiceOutcome>();
        return candidates.Where(outcome => Matches(outcome.Versions));
    }

    /// <summary>How many listed services match the request and have no outcome yet.</summary>
    public int CountUnplanned()
    {
        var services = _snapshot.Situation.Catalog.Services;
        if (_request.OnlySummary || !_snapshot.HasUnplanned)
            return 0;
        var candidates =
            _request.Service.Length == 0
                ? services.Values
                : Names().Select(services.GetValueOrDefault).OfType<ServiceVersions>();
        return candidates.Count(it =>
            Matches(it) && _snapshot.Outcomes.GetValueOrDefault(it.Listed.Name)?.Versions is null
        );
    }

    /// <summary>In the order of <c>crux ps</c>. Only the rows of one service are in memory at a time.</summary>
    public IEnumerable<InstanceRow> Instances()
    {
        if (_request.OnlySummary || _request.OmitInstances || _request.OnlyRefusal)
            yield break;
        // The records of the nodes' own lists have the empty name, and their instances may have the name of a listed service.
        var wantsLocal = _request.List is "" or InstanceStates.LocalList;
        var local = (wantsLocal ? RowsOf("") : []).ToLookup(row => row.Name);
        var names = Names()
            .Where(MayBeInList)
            .Union(local.Select(rows => rows.Key))
            .Where(name => ServiceNames.IsIn(_request.Horde, name));
        foreach (var name in names.Order(StringComparer.Ordinal))
        {
            List<InstanceRow> rows = [.. RowsOf(name), .. local[name]];
            rows.Sort(InstanceRow.Compare);
            foreach (var row in rows)
                yield return row;
        }
    }

    private IEnumerable<NodeRecord> FindNodes(string nameOrId) =>
        NodeId.TryParse(nameOrId, out var id) && Book.Nodes.GetValueOrDefault(id) is { } known
            ? [known]
            : Book.Nodes.Values.Where(node => node.Inventory.Name == nameOrId);

    // The request may name an instance.
    private IEnumerable<string> Names() =>
        _request.Service.Length > 0
            ? new[] { _request.Service, ServiceNames.ApiOf(_request.Service) }.Distinct()
            : _onNode?.Select(records => records.Key).Where(name => name.Length > 0) ?? Book.Services;

    // Only the instances themselves tell the list of a service that no list runs any more.
    private bool MayBeInList(string name) =>
        _request.List.Length == 0
        || _snapshot.Outcomes.GetValueOrDefault(name)?.Versions?.Effective is not { } service
        || service.List == _request.List;

    private IEnumerable<InstanceRow> RowsOf(string service)
    {
        var outcome = _snapshot.Outcomes.GetValueOrDefault(service);
        return (_onNode?[service] ?? Book.RecordsOf(service))
            .Where(record => record.Report is null or { Refusal: "" } or { Local: true })
            .Select(record => new InstanceRow(record, Book.Nodes[record.Node], outcome))
            .Where(Matches);
    }

    private bool Matches(ServiceVersions? versions) =>
        (versions?.Effective ?? versions?.Requested) is { } service
        && (_request.List.Length == 0 || _request.List == service.List || _request.List == versions!.Listed.List)
        && (_request.Service.Length == 0 || _request.Service == service.Name || _request.Service == service.Instance)
        && ServiceNames.IsIn(_request.Horde, service.Name);

    private bool Matches(InstanceRow row) =>
        (_request.IncludeStopped || !row.Record.HasExited)
        && (_request.Service.Length == 0 || _request.Service == row.Name || _request.Service == row.Instance)
        && (!_request.HasIndex || _request.Index == row.Index)
        && (_request.List.Length == 0 || _request.List == row.List);
}
