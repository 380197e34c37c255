namespace Crux.Scheduling.Volumes;

/// <summary>What an operator can do about a volume whose node is gone for good.</summary>
public static class VolumeAdvice
{
    /// <summary>The restore comes first, because an instance that has started empty may serve, and be backed up, without its data.</summary>
    public static string ForLost(string id) =>
        $"To bring back a snapshot, run 'crux volume restore {id[..id.LastIndexOf('.')]} --lost --to NODE'. "
        + $"To start without the data, run 'crux volume rm {id} --lost'.";
}
