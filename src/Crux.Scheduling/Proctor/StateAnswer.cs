namespace Crux.Scheduling.Proctor;

/// <summary>A <see cref="PlacementState"/> whose long fields are produced as they are read. It is read once.</summary>
/// <param name="Head">All other fields.</param>
public sealed record StateAnswer(
    PlacementState Head,
    IEnumerable<ServiceState> Services,
    IEnumerable<InstanceState> Instances,
    IEnumerable<VolumeState> Volumes
)
{
    /// <summary>Adds the long fields to <see cref="Head"/>, and returns it.</summary>
    public PlacementState Merge()
    {
        Head.Services.AddRange(Services);
        Head.Instances.AddRange(Instances);
        Head.Volumes.AddRange(Volumes);
        return Head;
    }
}
