using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Services;
using Google.Protobuf;

namespace Crux.Scheduling.Rollouts;

/// <summary>Keeps <see cref="RolloutRecord.Hosts"/>, by which even a later proctor knows that a missing node may still run another version.</summary>
internal static class RolloutHosts
{
    /// <summary>
    /// So that the record fits into one value. It holds 5,000 nodes with the longest names, and 14,000 with names of ten letters.
    /// Further nodes are not remembered.
    /// </summary>
    private const int MaxBytes = 440 << 10;

    /// <summary>The tag and the length of a host in the record.</summary>
    private const int FieldBytes = 2;

    public static NodeId IdOf(RolloutHost host) => NodeId.Read(host.Id.Span);

    /// <summary>A host whose name a new node has taken was wiped, and runs nothing.</summary>
    public static IEnumerable<RolloutHost> Unreachable(RolloutRecord record, ServiceFacts facts)
    {
        var successors = new Successors(facts.Nodes, node => Successors.HadNamesake(facts.Intent, node));
        return record.Hosts.Where(host =>
            facts.Nodes.GetValueOrDefault(IdOf(host)) is not { AwaySince: null }
            && successors.Find(IdOf(host), host.Name) is null
        );
    }

    /// <summary>Adds the nodes that run the service, or after the rollout removes those that run only the right version.</summary>
    public static void Update(RolloutRecord record, ServiceFacts facts)
    {
        var leaving = facts.Leaving.SelectMany(nodes => nodes);
        if (record.MovesCallers)
        {
            var added = facts
                .Instances.Where(it => it.State != InstanceStates.Pending || !facts.IsNew(it))
                .Select(it => it.Node)
                .Concat(leaving)
                .Except(record.Hosts.Select(IdOf))
                .Order()
                .ToList();
            var room = MaxBytes - (added.Count == 0 ? 0 : record.Hosts.Sum(SizeOf));
            var hosts = added.Select(id => new RolloutHost
            {
                Id = ByteString.CopyFrom(id.ToArray()),
                Name = facts.Nodes[id].Inventory.Name,
            });
            record.Hosts.AddRange(hosts.TakeWhile(host => (room -= SizeOf(host)) >= 0));
            return;
        }
        var open = Unreachable(record, facts)
            .Select(IdOf)
            .Concat(facts.Instances.Where(it => !facts.IsNew(it)).Select(it => it.Node))
            .Concat(leaving)
            .ToHashSet();
        var kept = record.Hosts.Where(host => open.Contains(IdOf(host))).ToList();
        record.Hosts.Clear();
        record.Hosts.AddRange(kept);
    }

    private static int SizeOf(RolloutHost host) => FieldBytes + host.CalculateSize();
}
