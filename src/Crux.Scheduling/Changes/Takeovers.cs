using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan.Planning;
using Crux.Scheduling.Replication;

namespace Crux.Scheduling.Changes;

/// <summary>Supposes that the other copy of a folder takes over from nodes that are gone, wherever it could.</summary>
/// <param name="hasMajority">Whether group info and a leader are left to decide that.</param>
internal sealed class Takeovers(Situation situation, IReadOnlySet<NodeId> gone, bool hasMajority)
{
    private readonly SortedDictionary<string, Takeover> _found = new(StringComparer.Ordinal);

    /// <summary>Those for the inputs that it has redirected.</summary>
    public IEnumerable<Takeover> Found => _found.Values;

    /// <summary>The input with the storage where it would be. Where it stays, the rule says why.</summary>
    public ServiceInput Redirect(ListedService service, ServiceInput input)
    {
        if (input.Home is { Node: { } node } home && gone.Contains(node))
        {
            var owners = situation.StorageOf(service).GroupOf(service.Statement)?.Owners ?? [];
            var (target, rule) = Resolve(owners, home.Rule);
            // A copy takes over also on a draining node.
            input = input with { Home = new(target ?? node, rule) { DespiteDrain = target is not null } };
        }
        var mayFailOver = service.Statement.Program.Volumes.Count > 0 && !input.Service.Program.StorageMounts.Any();
        return mayFailOver ? input with { Bound = [.. input.Bound.Select(Redirect)] } : input;
    }

    /// <summary>Whether a folder of a service has a copy on a node that is gone, so that it needs a majority to go on.</summary>
    public bool LosesCopy(ListedService service, ServiceInput input)
    {
        var named = situation.StorageOf(service).IdsOf(service.Statement).Select(id => id.Owner);
        return named
            .Concat(input.Bound.Select(it => OwnerOf(it.Slot)))
            .Select(Find)
            .Any(set => set is { Mirrored: true } && gone.Contains(set.SecondaryNode));
    }

    private static string OwnerOf(Slot slot) => $"{slot.Service}.{slot.Index}";

    private (Slot Slot, string Rule) Redirect((Slot Slot, string Rule) bound)
    {
        if (!gone.Contains(bound.Slot.Node))
            return bound;
        var (target, rule) = Resolve([OwnerOf(bound.Slot)], bound.Rule);
        return (bound.Slot with { Node = target ?? bound.Slot.Node }, rule);
    }

    private ReplicaSet? Find(string owner) =>
        situation.Intent.Replicas.GetValueOrDefault(owner) is { Stage: not ReplicaStage.Removed } set ? set : null;

    private (NodeId? Target, string Rule) Resolve(IReadOnlyList<string> owners, string rule)
    {
        var sets = owners.Select(Find).OfType<ReplicaSet>().ToList();
        if (sets.Count == 0)
            return (null, rule);
        var problem =
            sets.Count < owners.Count ? "not all its volumes have a second copy yet"
            : sets.DistinctBy(set => set.Secondary?.NodeId).Count() > 1 ? "its second copies are on different nodes"
            : sets.Select(FindProblem).OfType<string>().FirstOrDefault();
        if (problem is not null)
            return (null, $"{problem}, so {rule}");

        foreach (var (owner, set) in owners.Zip(sets))
            _found[owner] = Describe(owner, set);
        var secondary = sets[0].SecondaryNode;
        var draining = situation.Intent.Drains.ContainsKey(secondary) ? ", which is draining" : "";
        return (secondary, $"{HordeNames.LocalOf(owners[0])} has its other copy on {sets[0].Secondary.Node}{draining}");
    }

    private string? FindProblem(ReplicaSet set)
    {
        var secondary = set.SecondaryNode;
        var name = set.Secondary?.Node;
        if (gone.Contains(secondary) || situation.Book.Nodes.GetValueOrDefault(secondary) is not { AwaySince: null })
            return $"{name}, which has the other copy, is gone too";
        if (set is not { Mirrored: true, Restored: false, Stage: ReplicaStage.InUse or ReplicaStage.Exporting })
            return $"the copy on {name} is not current";
        return hasMajority ? null : "a failover needs a majority";
    }

    private Takeover Describe(string owner, ReplicaSet set)
    {
        var ids = situation.Intent.VolumeIds.GetValueOrDefault(VolumeId.In(owner, "any").Service, []);
        return new()
        {
            Folder = owner,
            Volumes = { ids.Where(id => VolumeId.TryParse(id, out var parsed) && parsed.Owner == owner) },
            From = set.Primary.Node,
            To = set.Secondary.Node,
        };
    }
}
