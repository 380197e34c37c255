using Crux.Contracts.Instances;

namespace Crux.Intent.Snapshots;

/// <summary>A volume as a list asks for it.</summary>
/// <param name="Id">For a volume of each instance, that of the first.</param>
/// <param name="SizeBytes">0 if it has one copy.</param>
/// <param name="IsOwn">Whether each instance of its service has one.</param>
public sealed record SizedVolume(VolumeId Id, long SizeBytes, bool IsOwn)
{
    /// <summary>As the list calls it.</summary>
    public string Words => IsOwn ? $"{Id.Name} of {HordeNames.LocalOf(Id.Service)}" : Id.Name;

    /// <summary>The size of the folder that holds these. A named volume may also be a service's own, and then counts once.</summary>
    public static long Sum(IEnumerable<SizedVolume> volumes) =>
        volumes.GroupBy(it => it.Id.Name).Sum(same => same.Max(it => it.SizeBytes));
}
