using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>Finds one node for all services that named volumes tie together. It does not change the table.</summary>
/// <param name="users">Those services, without their sidecars.</param>
public sealed class GroupPlanner(PlanningTable table, IReadOnlyList<ServiceInput> users)
{
    /// <summary>The rules and the sum of the resources choose each candidate, so few fail. After so many the search ends.</summary>
    private const int MaxCandidates = 8;

    /// <summary>The node on which one of them is planned with its volumes already; null if there is none.</summary>
    public NodeId? Planned =>
        users
            .SelectMany(user => table.ReservedBy(user.Service.Name))
            .Where(reservation => reservation.Program.NamedVolumes.Count > 0)
            .Select(reservation => (NodeId?)reservation.Node)
            .Distinct()
            .FirstOrDefault(node => FindObstacle(node!.Value) is null);

    /// <summary>Null with the reasons if no node can take all of them.</summary>
    /// <param name="barred">Further nodes to leave out, each with the reason.</param>
    /// <param name="avoided">Nodes that are the last resort.</param>
    public NodeId? Choose(
        IEnumerable<(NodeId Node, string Reason)> barred,
        IReadOnlySet<NodeId> avoided,
        out string problem
    )
    {
        var refusals = barred.Concat(users.SelectMany(user => user.Refusals)).DistinctBy(it => it.Node).ToList();
        var own = refusals.ConvertAll(it => it.Reason);
        var tied = users.SelectMany(TiesOf).Distinct().ToList();
        for (var tried = 0; tried < MaxCandidates; tried++)
        {
            var probe = new ServiceInput(Probe(), [])
            {
                Refusals = refusals,
                Avoided = avoided,
                NeedsReplicas = users.Any(user => user.NeedsReplicas),
            };
            var plan = Without().Plan(probe);
            // Data that one of them has elsewhere leaves no choice.
            var candidate = tied.Count > 0 ? tied.Skip(tried) : plan.Slots.Select(slot => slot.Node);
            if (candidate.Select(node => (NodeId?)node).FirstOrDefault() is not { } node)
            {
                own.AddRange(plan.Rules.Where(it => it.Removed > 0 && !IsRefusal(it.Rule)).Select(it => it.Rule));
                break;
            }
            if (FindObstacle(node) is not { } obstacle)
            {
                problem = "";
                return node;
            }
            refusals = [.. refusals.Append((node, obstacle)).DistinctBy(it => it.Item1)];
            own.Add(obstacle);
        }
        problem = string.Join("; ", own.Select(reason => reason.TrimEnd('.')).Distinct());
        return null;
    }

    /// <summary>Why a node can't take all of them; null if it can.</summary>
    public string? FindObstacle(NodeId node)
    {
        var trial = Without();
        if (trial.Find(node) is null)
            return "it is away";
        foreach (var user in users)
        {
            var name = HordeNames.LocalOf(user.Service.Name);
            // Also for a job between its runs, and at a count of 0.
            if (trial.FindRule(user.Service, node) is { } rule)
                return rule == AllowedNodes.Draining ? "it is draining" : $"{name}: {rule}";
            var plan = trial.Plan(user with { Home = new(node, ""), FindGroup = null });
            if (plan.Unplaced > 0)
                return $"{name}: {plan.Rules.LastOrDefault(it => it is { Removed: > 0, Rule.Length: > 0 }).Rule}";
        }
        return null;
    }

    private static bool IsRefusal(string rule) => rule.StartsWith(NodeChoice.Refused, StringComparison.Ordinal);

    private static IEnumerable<NodeId> TiesOf(ServiceInput user) =>
        user.Bound.Select(it => it.Slot.Node).Concat(user.SharedPaths?.Homes.Select(it => it.Node) ?? []);

    private PlanningTable Without()
    {
        var copy = table.Copy();
        foreach (var user in users)
            copy.Reserve(user.Service.Name, []);
        return copy;
    }

    // One instance with the rules of all, and with about their resources.
    private Service Probe()
    {
        var services = users.Select(user => user.Service).ToList();
        return new()
        {
            Name = services[0].Name,
            Within = services[0].Within,
            Where = [.. services.SelectMany(it => it.Where)],
            Needs = [.. services.SelectMany(it => it.Needs)],
            ApartFrom = [.. services.SelectMany(it => table.ApartFrom(it.Name)).Distinct()],
            Preferences = [.. services.SelectMany(it => it.Preferences)],
            Program = new()
            {
                CpuMillis = (int)Math.Min(Sum(it => it.BookedCpuMillis), int.MaxValue),
                MemoryBytes = Sum(it => it.BookedMemoryBytes),
                DiskBytes = Sum(it => it.DiskBytes),
                Ports = [.. services.SelectMany(it => it.Program.FixedPorts).Distinct().Select(port => ("", port))],
            },
        };

        long Sum(Func<ProgramSettings, long> amount) =>
            services.Sum(it =>
                amount(it.Program) * Math.Clamp(it.Count is Count.Number number ? number.Value : 1, it.Min, it.Max)
            );
    }
}
