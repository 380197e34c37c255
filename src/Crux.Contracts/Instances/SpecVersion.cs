namespace Crux.Contracts.Instances;

/// <summary>The <see cref="ProtocolVersion"/> that a launcher needs to obey all of a spec.</summary>
public static class SpecVersion
{
    /// <summary>The fields of a spec that the release before does not know.</summary>
    private static readonly Func<InstanceSpec, bool>[] NewFields =
    [
        spec => spec is { Confined: true, PrivateNetwork: true },
        spec => spec.MaxProcesses > 0,
        spec => spec.OneOff,
        spec => spec.StartAttempts > 0,
        spec => spec.ArchivedFolders.Any(),
        spec => spec.Volumes.Any(volume => volume.ReadOnly),
        spec => spec.NamedVolumes.Count > 0,
        spec => spec.Files.Any(file => file.Owner is not null),
        spec => spec.Container is { ReadOnly: true } or { NoFileLinks: true },
        spec => spec.Container is { DroppedCapabilities.Count: > 0 } or { FileFolders.Count: > 0 },
        spec => spec.Container is { LikeDocker: true } or { OpenInput: true } or { Terminal: true },
        spec => spec.Container is { Groups.Count: > 0 } or { UnsetVariables.Count: > 0 } or { Sysctls.Count: > 0 },
        spec => spec.Container is { TimeZones.Count: > 0 } or { HostPid: true },
        spec => spec.Container is { CheckTimeoutMs: > 0 } or { CheckFailures: > 0 } or { CheckStartPeriodMs: > 0 },
        spec => spec.Container?.Mounts.Any(mount => mount.Source == ConsentRules.WholeMachine) is true,
        spec => spec.Container?.Tmpfs.Any(it => it.HasMode || it.Owner is not null || it.NoExec || it.ReadOnly) is true,
    ];

    public static uint NeededBy(InstanceSpec spec) =>
        NewFields.Any(isSet => isSet(spec)) ? ProtocolVersion.Current : ProtocolVersion.Oldest;
}
