using Crux.Picket.Networks;

namespace Crux.Picket.Protocol;

/// <summary>What a launcher may lack. An older one would ignore the fields of a spec that it does not know, so the node asks first.</summary>
internal static class LauncherFeatures
{
    /// <summary>One for each such field.</summary>
    private static readonly Func<InstanceSpec, bool>[] LatestFields =
    [
        spec => spec is { Confined: true, PrivateNetwork: true },
        spec => spec.MaxProcesses > 0,
        spec => spec.StartAttempts > 0,
        spec => spec.Volumes.Any(volume => volume.ReadOnly),
        spec => spec.Files.Any(file => file.Owner is not null),
        spec => spec.Container is { ReadOnly: true } or { NoFileLinks: true },
        spec => spec.Container is { DroppedCapabilities.Count: > 0 } or { FileFolders.Count: > 0 },
        spec => spec.Container?.Tmpfs.Any(it => it.HasMode || it.Owner is not null || it.NoExec || it.ReadOnly) is true,
    ];

    public const string Gateway = "gateway", PrivateNetwork = "private-network";

    /// <summary>Folders, and the modes of files.</summary>
    public const string Folders = "folders";

    /// <summary>A pseudo-terminal for <c>crux exec</c>.</summary>
    public const string Terminals = "terminals";

    /// <summary>It knows a spec's <c>container</c> and <c>ulimits</c>.</summary>
    public const string ImageSettings = "image-settings";

    public const string Sidecars = "sidecars";

    /// <summary>It knows <see cref="VolumeRun"/> and <see cref="VolumeChange"/>.</summary>
    public const string VolumeRuns = "volume-runs";

    /// <summary>It freezes instances and replaces volumes.</summary>
    public const string Snapshots = "snapshots";

    /// <summary>It unpacks an image ahead of its start.</summary>
    public const string EarlyUnpacking = "early-unpacking";

    /// <summary>It knows every field of a spec that this build knows.</summary>
    public const string Latest = "launcher-0.4";

    /// <summary>Whether the spec has a field that only a launcher with <see cref="Latest"/> obeys.</summary>
    public static bool NeedsLatest(InstanceSpec spec) => LatestFields.Any(isSet => isSet(spec));

    public static bool NeedsImageSettings(InstanceSpec spec) =>
        spec.Container is not null || spec.Ulimits.Count > 0 || spec.Check is { TimeoutMs: > 0 } or { MaxFailures: > 0 };

    /// <summary>What a launcher of this build can do with the rights of this process.</summary>
    /// <param name="isIsolating">Whether it gives instances their own uids and mounts.</param>
    public static List<string> Find(bool isIsolating)
    {
        List<string> features = [Gateway, Folders, Terminals, ImageSettings, Sidecars, VolumeRuns, Snapshots, EarlyUnpacking, Latest];
        if (isIsolating && NetworkTable.IsPossible)
            features.Add(PrivateNetwork);
        return features;
    }

    /// <summary>Why a launcher with these features can't run the spec; null if it can.</summary>
    public static string? FindProblem(InstanceSpec spec, IReadOnlyCollection<string> features)
    {
        if (NeedsLatest(spec) && !features.Contains(Latest))
            return "Its settings need a newer launcher than this node's. Run 'systemctl restart fulcrum-launcher'.";
        if (spec.PrivateNetwork && !features.Contains(PrivateNetwork))
            return "'network private' needs the program nft, and a launcher of release 0.3.0 that runs as root. See docs/concepts/networks.md.";
        if ((spec.Folders.Count > 0 || spec.Files.Any(file => file.HasMode)) && !features.Contains(Folders))
            return "'files' and 'mode' need a launcher of release 0.3.0. See docs/guides/upgrading.md.";
        if (spec.Beside is not null && !features.Contains(Sidecars))
            return "'beside' needs a launcher of release 0.3.0. See docs/guides/upgrading.md.";
        if (NeedsImageSettings(spec) && !features.Contains(ImageSettings))
            return "Its container settings or 'ulimit' need a launcher of release 0.3.0. Run 'systemctl restart fulcrum-launcher'.";
        return null;
    }
}
