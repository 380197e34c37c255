using Crux.Intent;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan;
using Crux.Khan.Planning;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Changes;

/// <summary>Answers a <see cref="StopQuery"/>: what a change that is not made yet would stop without a replacement.</summary>
public static class StopCheck
{
    /// <param name="table">Proctor's table at the same step. It is not changed.</param>
    public static StopReply Answer(StopQuery query, Situation situation, PlanningTable table)
    {
        if (situation.Restraint == Restraint.Starting)
            return new StopReply { Unavailable = "it has just started, and waits for the nodes to report" };
        var changesNodes = query.HordeRecords.Count > 0 || query.NodeId.Length == NodeId.SizeBytes;
        return changesNodes ? OfNodes(query, situation) : OfServices(query, situation, table);
    }

    private static StopReply OfServices(StopQuery query, Situation situation, PlanningTable table)
    {
        var intent = situation.Intent.WithManifests(query.ListManifests.Select(raw => new Document(raw.Memory)));
        var listed = query.Lists.SelectMany(raw => intent.Bound(new Document(raw.Memory).List));
        var reading = WithManifest(Document.Of(query.Manifest), situation.Catalog).ToList();
        var changed = listed.Concat(reading).Where(service => service.Problem is null).ToList();
        if (query.CoveredServices.Count > 0)
            return new StopReply { Stops = { OfCovered(query, changed, situation, table.Copy()) } };

        var trial = new ChangeTrial(situation, table.Copy());
        trial.Drop(query.DroppedServices);
        var verdicts = trial.Judge([.. changed.DistinctBy(service => service.Name)], pending: []);
        var warnings = reading
            .Where(service => service.Problem is not null)
            .Select(service =>
                $"{service.Name} can't use this manifest, and stays as it is: {service.Problem!.TrimEnd('.')}."
            );
        var stops = verdicts
            .Where(verdict => verdict.Stop is not null)
            .Select(verdict => WithEarlier(verdict.Stop!, verdict.Plan, situation, table));
        return new StopReply { Stops = { stops }, Warnings = { warnings } };
    }

    // The order of --allow-stop also stops the service's instances that were out of place before, so they must be named too.
    private static UnreplacedStop WithEarlier(
        UnreplacedStop stop,
        ServicePlan plan,
        Situation situation,
        PlanningTable table
    )
    {
        var all = UnreplacedStops.Describe(plan.Misplaced, situation.Book.InstancesOf(stop.Service), table) ?? stop;
        return new UnreplacedStop
        {
            Service = stop.Service,
            Instances = { all.Instances },
            Rules = { all.Rules },
            Advice = { stop.Advice },
        };
    }

    private static IEnumerable<UnreplacedStop> OfCovered(
        StopQuery query,
        List<ListedService> changed,
        Situation situation,
        PlanningTable table
    )
    {
        var covered = query.CoveredServices.ToHashSet();
        var services = changed
            .UnionBy(situation.Catalog.Effective, service => service.Name)
            .Where(service => covered.Contains(service.Name) && !service.IsJob);
        new ChangeTrial(situation, table).Drop(query.DroppedServices);
        return (situation with { Movable = covered })
            .PlanAll(table, services)
            .OrderBy(plan => plan.Key, StringComparer.Ordinal)
            .Select(plan => UnreplacedStops.Describe(plan.Value.Misplaced, situation.Book.InstancesOf(plan.Key), table))
            .OfType<UnreplacedStop>();
    }

    // After a revert or a refusal, a manifest applies to the version that stayed.
    private static IEnumerable<ListedService> WithManifest(Document? manifest, Catalog catalog)
    {
        if (manifest?.Manifest is not { } read)
            yield break;
        foreach (var name in read.AllowedServices.Prepend(read.App).Distinct())
        {
            if (
                catalog.Services.GetValueOrDefault(name)?.Effective
                is not { ReadsManifest: true, Sources: var sources } present
            )
                continue;
            var listed = sources.List!.List.Services.First(service => service.Name == name);
            if (name == read.App)
                yield return listed.With(sources.Artifact, manifest, sources.Shared);
            else if (present.SecretOwners.Contains(read.App))
                yield return listed.With(sources.Artifact, sources.Manifest, sources.Shared.Prepend(manifest));
        }
    }

    private static StopReply OfNodes(StopQuery query, Situation situation)
    {
        var hordes = query.HordeRecords.Aggregate(situation.Intent.Hordes, (book, record) =>
            book.With(HordeKeys.Of(record), record.Delete ? null : SignedBodies.Unsigned(record), 0)
        );
        var changed = situation with { TriedHordes = hordes, Book = WithAttributes(query, situation.Book) };
        var services = situation.Catalog.Effective.Where(service => !service.IsJob).ToList();
        var table = changed.NewTable(changed.PlanNodes());
        var before = situation.PlanAll(situation.NewTable(situation.PlanNodes()), services);
        var inPlace = before.Where(it => it.Value.Misplaced.Count == 0).Select(it => it.Key).ToHashSet();
        var after = (changed with { Movable = inPlace }).PlanAll(table, services);

        var advice = query.HordeRecords.SelectMany(record => AdviceOn(record, hordes, table.Nodes)).ToList();
        var reply = new StopReply { AwaitsReport = !IsReported(query, situation.Book) };
        foreach (var name in services.Select(service => service.Name))
        {
            var instances = situation.Book.InstancesOf(name);
            if (
                UnreplacedStops.Describe(UnreplacedStops.Interrupted(after[name], instances), instances, table) is
                { } move
            )
                reply.Moves.Add(move);
            var misplaced = UnreplacedStops.NewlyMisplaced(before[name], after[name]);
            if (misplaced.Count == 0 || UnreplacedStops.Describe(misplaced, instances, table) is not { } stop)
                continue;
            stop.Advice.AddRange(
                advice.Concat(RuleAdvice.For(after[name].Service, table.Nodes, situation.Catalog.Services.Keys))
            );
            reply.Stops.Add(WithEarlier(stop, after[name], situation, table));
        }
        return reply;
    }

    // A horde's set sees only assigned attributes.
    private static IEnumerable<string> AdviceOn(HordeRecord record, HordeBook hordes, IReadOnlyList<PlanNode> nodes)
    {
        if (record.Settings is null || !NodeFilter.TryRead(record.Settings.Nodes, out var filter, out _))
            return [];
        return RuleAdvice.For(
            filter,
            [.. nodes.Select(node => node with { Attributes = hordes.Map.AttributesOf(node.Id) })]
        );
    }

    private static bool IsReported(StopQuery query, NodeBook book) =>
        FindNode(query, book)?.Report.Inventory.Attributes is not { } reported
        || (!query.UnsetAttributes.Any(reported.ContainsKey) && query.SetAttributes.All(reported.Contains));

    private static NodeRecord? FindNode(StopQuery query, NodeBook book) =>
        query.NodeId.Length == NodeId.SizeBytes ? book.Nodes.GetValueOrDefault(NodeId.Read(query.NodeId.Span)) : null;

    private static NodeBook WithAttributes(StopQuery query, NodeBook book)
    {
        if (FindNode(query, book) is not { } node)
            return book;
        var report = node.Report.Clone();
        foreach (var key in query.UnsetAttributes)
            report.Inventory.Attributes.Remove(key);
        foreach (var (key, value) in query.SetAttributes)
            report.Inventory.Attributes[key] = value;
        var changed = book.Copy();
        changed.Take(node.Id, report, new HashSet<string>());
        return changed;
    }
}
