using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Services;
using Google.Protobuf;

namespace Crux.Scheduling.Rollouts;

/// <summary>Keeps <see cref="RolloutRecord.Hosts"/>, by which even a later proctor knows that a missing node may still run another version.</summary>
internal static class RolloutHosts
{
    /// <summary>So that the record fits into one value. Further nodes are not remembered.</summary>
    private const int MaxHosts = 4_096;

    public static NodeId IdOf(RolloutHost host) => NodeId.Read(host.Id.Span);

    public static IEnumerable<RolloutHost> Unreachable(RolloutRecord record, ServiceFacts facts) => record.Hosts.Where(host => facts.Nodes.GetValueOrDefault(IdOf(host)) is not { AwaySince: null });

    /// <summary>Adds the nodes that run the service, or after the rollout removes those that run only the right version.</summary>
    public static void Update(RolloutRecord record, ServiceFacts facts)
    {
        var leaving = facts.Leaving.SelectMany(nodes => nodes);
        if (record.MovesCallers)
        {
            var added = facts.Instances.Where(it => it.State != InstanceStates.Pending || !facts.IsNew(it)).Select(it => it.Node).Concat(leaving).Except(record.Hosts.Select(IdOf)).Order().ToList();
            record.Hosts.AddRange(added.Take(MaxHosts - record.Hosts.Count).Select(id => new RolloutHost { Id = ByteString.CopyFrom(id.ToArray()), Name = facts.Nodes[id].Inventory.Name }));
            return;
        }
        var open = Unreachable(record, facts).Select(IdOf).Concat(facts.Instances.Where(it => !facts.IsNew(it)).Select(it => it.Node)).Concat(leaving).ToHashSet();
        var kept = record.Hosts.Where(host => open.Contains(IdOf(host))).ToList();
        record.Hosts.Clear();
        record.Hosts.AddRange(kept);
    }
}
