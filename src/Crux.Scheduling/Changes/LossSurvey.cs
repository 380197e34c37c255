using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Khan.Planning;

namespace Crux.Scheduling.Changes;

/// <summary>Tries the loss of each node by itself, and finds what would stay down.</summary>
/// <remarks>Only a service that has all its instances on one node can go down, so the cost is about that of two plans of the flock.</remarks>
internal sealed class LossSurvey
{
    /// <summary>Further nodes, and further parts for one node, are only counted.</summary>
    private const int MaxLosses = 200,
        MaxParts = 50;

    /// <summary>In a larger flock, the instances of services that survive elsewhere are not placed, and so take no room.</summary>
    private const int MaxNodesForRivals = 100;

    private readonly Situation _situation;
    private readonly PreviewRequest _request;
    private readonly PlanningTable _table;
    private readonly List<PlanNode> _connected;
    private readonly LossEffects _effects;
    private readonly Dictionary<string, ListedService> _services;
    private readonly Dictionary<string, ServiceInput> _inputs;

    /// <summary>By service, the connected nodes that it is planned on.</summary>
    private readonly Dictionary<string, HashSet<NodeId>> _hosts = [];

    private readonly List<LostPart> _downAlready = [];

    public LossSurvey(Situation situation, PreviewRequest request)
    {
        // A service that is asleep must have a node when a request comes.
        situation = situation with { Counts = situation.Counts.Where(it => it.Value.Count > 0).ToDictionary() };
        _situation = situation;
        _request = request;
        var away = situation.Book.Away;
        var nodes = situation.PlanNodes();
        _connected = nodes.FindAll(node => !away.Contains(node.Id));
        _effects = new(situation, _connected);
        _table = situation.NewTable(
            nodes.ConvertAll(node => away.Contains(node.Id) ? node with { IsDraining = true } : node)
        );
        _services = situation
            .Catalog.Effective.Where(service => !service.IsJob || service.Statement.Schedule is not null)
            .ToDictionary(service => service.Name);
        _inputs = _services.Values.ToDictionary(service => service.Name, InputOf);
        foreach (var (name, plan) in Plan(_table, _services.Keys, name => _inputs[name]))
        {
            var slots = plan.Slots.Concat(plan.Misplaced.Select(it => it.Slot));
            _hosts[name] = [.. slots.Select(slot => slot.Node).Where(node => !away.Contains(node))];
            if (plan.Wanted > 0 && _hosts[name].Count == 0 && ServiceNames.IsIn(request.Horde, name))
                _downAlready.Add(
                    new()
                    {
                        Kind = _services[name].IsJob ? "job" : "service",
                        Name = name,
                        Reason = LossEffects.ReasonOf(plan),
                    }
                );
        }
    }

    public PreviewReply Compute()
    {
        var tried = _hosts.Where(it => it.Value.Count == 1 || _connected.Count <= MaxNodesForRivals);
        var byNode = tried
            .SelectMany(it => it.Value, (it, node) => (Node: node, Name: it.Key))
            .ToLookup(it => it.Node, it => it.Name);
        var reply = new PreviewReply
        {
            Nodes = (uint)_connected.Count,
            ListsRevision = _situation.Intent.ListsLock,
            Warnings = { ListWarnings() },
            Down = { _downAlready.Take(MaxParts) },
        };
        foreach (var node in _connected.OrderBy(node => node.Name, StringComparer.Ordinal))
        {
            var parts = FindLost(node.Id, [.. byNode[node.Id]]);
            if (reply.Losses.Count == MaxLosses)
                reply.FurtherLosses += parts.Any() ? 1 : 0;
            else if (parts.ToList() is [_, ..] down)
                reply.Losses.Add(
                    new NodeLoss
                    {
                        Node = node.Name,
                        Down = { down.Take(MaxParts) },
                        Further = Math.Max(0, down.Count - MaxParts),
                    }
                );
        }
        return reply;
    }

    private IEnumerable<string> ListWarnings()
    {
        if (_request.Store is { IsEtcd: true })
            yield return "The store is in etcd. This assumes that etcd keeps its majority without any one of these machines.";
        foreach (var assumption in _effects.Assumptions)
            yield return assumption;
    }

    // A job must have a node when its time comes.
    private ServiceInput InputOf(ListedService service) =>
        service.IsJob
            ? _situation.InputFor(service) with
            {
                Service = _situation.Confine(service.Statement),
            }
            : _situation.InputFor(service);

    private List<(string Name, ServicePlan Plan)> Plan(
        PlanningTable table,
        IEnumerable<string> names,
        Func<string, ServiceInput> inputOf
    )
    {
        var plans = new List<(string, ServicePlan)>();
        foreach (var service in ServiceOrder.ForPlanning([.. names.Select(name => _services[name].Statement)]))
        {
            plans.Add((service.Name, table.Plan(inputOf(service.Name))));
            // Jobs take turns.
            if (service.Program.IsJob)
                table.Reserve(service.Name, []);
        }
        return plans;
    }

    /// <param name="names">The services to plan again.</param>
    private IEnumerable<LostPart> FindLost(NodeId node, List<string> names)
    {
        var gone = new HashSet<NodeId> { node };
        var majority = Majorities.FindLost(_request.Store, gone).ToList();
        var takeovers = new Takeovers(_situation, gone, hasMajority: majority.Count == 0);
        var alone = names.Where(name => _hosts[name].Count == 1).ToHashSet();
        var down = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, plan) in alone.Count == 0 ? [] : PlanWithout(node, names, takeovers))
        {
            if (alone.Contains(name) && plan.Slots.Count == 0)
                down[name] = LossEffects.ReasonOf(plan);
        }
        foreach (var name in alone.Where(name => ListSigners.IsLacking(name, _situation.Catalog)))
            down.TryAdd(name, ListSigners.Lack);
        if (majority.Count > 0)
        {
            foreach (var name in alone)
                down.TryAdd(name, "without a majority, no other node gets it");
            foreach (var name in _services.Keys.Where(name => takeovers.LosesCopy(_services[name], _inputs[name])))
                down.TryAdd(name, "without a majority, its volume can't go on with one copy");
        }

        var moved = alone.Except(down.Keys).Order(StringComparer.Ordinal).Select(name => _services[name]);
        var ports = moved
            .Where(it => !it.IsJob && ServiceNames.IsIn(_request.Horde, it.Name))
            .SelectMany(LossEffects.OfPorts);
        var services = _effects.Spread(down.Select(it => (it.Key, it.Value)), _request.Horde);
        return majority.Concat(services).Concat(ports).Concat(_effects.OfIngress(gone));
    }

    private List<(string Name, ServicePlan Plan)> PlanWithout(NodeId node, List<string> names, Takeovers takeovers)
    {
        return Plan(_table.CopyWithout(node), names, InputWithout);

        ServiceInput InputWithout(string name)
        {
            var input = takeovers.Redirect(_services[name], _inputs[name]);
            var lost = input.Present.Where(slot => slot.Node == node).Select(slot => slot.Index);
            return input with
            {
                Present = [.. input.Present.Where(slot => slot.Node != node)],
                Pinned = input.Pinned.Except(lost).ToHashSet(),
            };
        }
    }
}
