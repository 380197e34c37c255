using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Machines.Registry;

namespace Crux.Picket;

/// <summary>Finds the stage of the instance that a registry entry belongs to. Immutable.</summary>
internal sealed class StageTable(
    IReadOnlyList<(string Instance, Staging Staging)> stages,
    IEnumerable<InstanceView> instances
)
{
    private readonly ILookup<InstanceName, Staging> _stages = stages
        .Where(it => InstanceName.TryParse(it.Instance, out _, out _))
        .ToLookup(it => InstanceName.Parse(it.Instance), it => it.Staging);

    // The uid of a stopped instance with a volume goes to its successor.
    private readonly ILookup<InstanceName, InstanceView> _instances = instances
        .Where(view => view.State.Phase != InstancePhase.Stopped || !view.Spec.HasUserOfVolumes)
        .ToLookup(view => InstanceName.Parse(view.Spec.Instance));

    public Staging? Find(ServiceEntry entry)
    {
        var owner = _instances[entry.Instance]
            .FirstOrDefault(view => RegistryId.IsOfUser(entry.InstanceId, view.State.User))
            ?? _instances[entry.Instance]
                .FirstOrDefault(view => view.State.Pid != 0 && view.State.Ports.Values.Contains(entry.Address.Port));
        // A process can register before the launcher has reported it. It is then taken for the newest instance of its name.
        return _stages[entry.Instance].FirstOrDefault(staging => owner is null || staging.Id == owner.Spec.Id);
    }
}
