namespace Crux.Picket.Launching;

/// <summary>Makes a <see cref="VolumeChange"/>, while no instance of its owner can start.</summary>
internal static class VolumeChanges
{
    /// <summary>Ends the refusal of a seal that only has to wait.</summary>
    public const string InUse = " still uses the volumes.";

    /// <exception cref="InstanceRefusedException">It would harm data or an instance.</exception>
    public static void Make(VolumeChange change, LauncherSite site, InstanceTable table)
    {
        var (volumes, owner, id) = (site.Volumes, change.Owner, change.Id);
        VolumeStore.DemandNames(owner, change.Names);
        if (id == 0)
            throw new InstanceRefusedException("The change has no id.");
        using var held = table.LockVolumes(owner);
        try
        {
            switch (change.Kind)
            {
                case VolumeChangeKind.Prepare when change.IsStaging:
                    var own = volumes.UserOf(owner) ?? throw new InstanceRefusedException($"This node has no volumes of {owner}.");
                    volumes.Incoming.Create(change, own, site.Isolation.Users);
                    break;
                case VolumeChangeKind.Prepare:
                    if (!volumes.Incoming.Has(owner, id))
                        table.WithVolumeUser(user => volumes.Incoming.Create(change, user, site.Isolation.Users));
                    break;
                case VolumeChangeKind.Complete:
                    volumes.Incoming.Complete(owner, id);
                    break;
                case VolumeChangeKind.Activate:
                    volumes.Activate(owner, id);
                    break;
                case VolumeChangeKind.Replace:
                    DemandUnused(owner, table);
                    volumes.Activate(owner, id, replacesUnsealed: true);
                    break;
                case VolumeChangeKind.Discard:
                    volumes.Incoming.Discard(owner, id);
                    break;
                case VolumeChangeKind.Seal:
                    DemandUnused(owner, table);
                    volumes.Seal(owner, id);
                    break;
                case VolumeChangeKind.Unseal:
                    volumes.Unseal(owner, id);
                    break;
                case VolumeChangeKind.Expire:
                    volumes.Expire(owner, id);
                    break;
                default:
                    throw new InstanceRefusedException("The launcher does not know this call. Run 'systemctl restart fulcrum-launcher'.");
            }
        }
        finally
        {
            volumes.Refresh();
        }
    }

    // A sidecar has the volumes of its main instance, and may outlast it.
    private static void DemandUnused(string owner, InstanceTable table)
    {
        var live = table.All.Where(instance => instance.View.State.Phase != InstancePhase.Stopped).Select(instance => instance.Spec);
        if (live.FirstOrDefault(spec => SidecarRules.AllVolumesOf(spec).Any(it => SidecarRules.IdOf(spec, it).Owner == owner)) is { } user)
            throw new InstanceRefusedException(user.Id + InUse);
    }
}
