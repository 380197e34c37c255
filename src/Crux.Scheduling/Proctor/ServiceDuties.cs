using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Proctor;

/// <summary>What one service asks of the nodes besides its instances. It involves only the nodes that run it or call it.</summary>
internal static class ServiceDuties
{
    /// <summary>The connected nodes whose reeve or whose calls matter to a rollout.</summary>
    public static List<NodeRecord> WitnessesOf(ServicePlan plan, IEnumerable<InstanceRecord> records, NodeBook book)
    {
        var hosts = plan
            .Slots.Select(slot => slot.Node)
            .Concat(records.Where(record => !record.HasExited).Select(record => record.Node));
        return
        [
            .. hosts
                .Union(book.CallersOf(plan.Service.Name))
                .Select(id => book.Nodes[id])
                .Where(node => node.AwaySince is null),
        ];
    }

    public static SortedDictionary<NodeId, Duties> Of(ServiceFacts facts, ServiceStep step)
    {
        var service = facts.Service;
        var duties = new SortedDictionary<NodeId, Duties>();
        foreach (var witness in facts.Witnesses)
            On(witness.Id).Watch.Add(service.Name);
        var ahead = facts.Versions.Record?.MovesCallers == true ? facts.Plan.Slots.Select(slot => slot.Node) : [];
        foreach (var node in service.Checksums.Any() ? ahead.Union(step.Prepares) : [])
            On(node).Fetch.AddRange(service.Checksums);
        var program = service.Statement.Program.IsInstalled ? service.Statement.Program.Executable! : "";
        foreach (var node in step.Prepares)
            On(node).Prepare[ServiceFacts.PrepareKeyOf(service)] = program;
        // Root does the unpacking, so it gets no image whose signature has failed.
        foreach (
            var node in step.Prepares.Where(_ => service.IsImage && facts.Signatures.CheckService(service) is null)
        )
            On(node).Unpack[ServiceFacts.PrepareKeyOf(service)] = new ImageFiles
            {
                Checksums = { service.Checksums },
                Mounts = { MountsOf(service) },
                LikeDocker = service.Statement.Program.Container.IsLikeDocker,
            };
        foreach (var node in facts.Mounts.Survey is { IsNeeded: true } survey ? survey.Nodes : [])
            On(node.Id).Survey.AddRange(facts.Mounts.Survey!.Paths);
        return duties;

        Duties On(NodeId node) => duties.TryGetValue(node, out var known) ? known : duties[node] = new Duties();
    }

    private static IEnumerable<MountSpec> MountsOf(ListedService service) =>
        service.Statement.Program.Container.Mounts.Select(mount => new MountSpec
        {
            Source = mount.Source,
            Target = mount.Target,
            ReadOnly = mount.IsReadOnly,
        });
}
