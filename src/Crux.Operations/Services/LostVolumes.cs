using Crux.Backups;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Finds the data that a service waits for because its node is away.</summary>
public static class LostVolumes
{
    /// <summary>Its own folders, and those of the named volumes that it mounts.</summary>
    public static IEnumerable<PartState> Of(
        string service,
        IEnumerable<PartState> parts,
        IEnumerable<VolumeState> volumes
    )
    {
        var mounted = volumes
            .Where(it => it.Users.Contains(service))
            .Select(it => VolumeNames.Parse(it).Owner)
            .ToHashSet();
        return parts
            .Where(part => part.NodeIsAway)
            .Where(part => mounted.Contains(part.Subject) || part.Subject[..part.Subject.LastIndexOf('.')] == service);
    }
}
