using Crux.Contracts.Instances;

namespace Crux.Launcher.Launching;

/// <summary>Makes a <see cref="VolumeChange"/>, while no instance of its owner can start.</summary>
public static class VolumeChanges
{
    /// <summary>Ends the refusal of a seal that only has to wait.</summary>
    public const string InUse = " still uses the volumes.";

    /// <exception cref="InstanceRefusedException">It would harm data or an instance.</exception>
    /// <param name="replaceContent">Copies a folder into the ready copy of an owner, in place of its content.</param>
    public static void Make(
        VolumeChange change,
        LauncherSite site,
        InstanceTable table,
        Action<string, string> replaceContent
    )
    {
        var (volumes, owner, id) = (site.Volumes, change.Owner, change.Id);
        VolumeStore.DemandNames(owner, change.Names.Concat(change.Mounts.Keys));
        if (id == 0)
            throw new InstanceRefusedException("The change has no id.");
        using var held = table.LockVolumes(owner);
        try
        {
            if (site.Replicas.HasCopy(owner) && TryMakeOnCopy(change, site, table, replaceContent))
                return;
            switch (change.Kind)
            {
                case VolumeChangeKind.Prepare when change.IsStaging && volumes.UserOf(owner) is { } own:
                    volumes.Incoming.Create(change, own, site.Isolation.Users);
                    break;
                case VolumeChangeKind.Prepare:
                    volumes.DemandSettled([owner], change.Mounts.Values.Where(path => path.Length > 0));
                    if (!volumes.Incoming.Has(owner, id))
                        table.WithVolumeUser(user => volumes.Incoming.Create(change, user, site.Isolation.Users));
                    break;
                case VolumeChangeKind.Complete:
                    volumes.Incoming.Complete(owner, id);
                    break;
                case VolumeChangeKind.Activate:
                    volumes.Activate(owner, id);
                    break;
                case VolumeChangeKind.Commit:
                    Commit(volumes.Incoming, owner, id, table);
                    break;
                case VolumeChangeKind.Replace when volumes.Incoming.Find(owner, id) is { Committed: true } copy:
                    if (volumes.Incoming.DropMounts(copy))
                        volumes.Activate(owner, id, replacesUnsealed: true);
                    else
                        volumes.Incoming.Discard(owner, id);
                    break;
                case VolumeChangeKind.Replace:
                    DemandUnused(new(owner, []), table);
                    volumes.Activate(owner, id, replacesUnsealed: true);
                    break;
                case VolumeChangeKind.Discard:
                    // The old data of a committed copy may be gone in part.
                    if (volumes.Incoming.Find(owner, id) is not { Committed: true })
                        volumes.Incoming.Discard(owner, id);
                    break;
                case VolumeChangeKind.Seal:
                    DemandUnused(new(owner, []), table);
                    volumes.Seal(owner, id);
                    break;
                case VolumeChangeKind.Unseal:
                    volumes.Unseal(owner, id);
                    break;
                case VolumeChangeKind.Expire:
                    volumes.Expire(owner, id);
                    break;
                default:
                    throw new InstanceRefusedException(
                        "The launcher does not know this call. Run 'systemctl restart fulcrum-launcher'."
                    );
            }
        }
        finally
        {
            volumes.Refresh();
        }
    }

    // The folder is a mount point, or will be one, so no other can take its name. Returns false for a change that needs no care.
    private static bool TryMakeOnCopy(
        VolumeChange change,
        LauncherSite site,
        InstanceTable table,
        Action<string, string> replaceContent
    )
    {
        var (volumes, owner, id) = (site.Volumes, change.Owner, change.Id);
        if (change.Kind is VolumeChangeKind.Seal or VolumeChangeKind.Unseal or VolumeChangeKind.Expire)
            throw new InstanceRefusedException($"The volumes of {owner} have two copies, so they can't be moved.");
        if (change.Kind is not (VolumeChangeKind.Activate or VolumeChangeKind.Replace))
            return false;
        if (volumes.Incoming.Find(owner, id) is not { } copy)
            return true;
        if (!copy.Complete)
            throw new InstanceRefusedException($"The incoming copy of {owner} is not complete.");
        site.Replicas.Demand([owner], replicated: [owner]);
        if (change.Kind == VolumeChangeKind.Activate && volumes.Mounted.Find(owner) is { Names.Count: > 0 })
            throw new InstanceRefusedException(
                $"This node has other volumes of {owner}. Delete them with 'crux volume rm'."
            );
        if (!copy.Committed)
            DemandUnused(new(owner, []), table);
        if (!copy.Committed || volumes.Incoming.DropMounts(copy))
            replaceContent(owner, volumes.Incoming.FolderOf(owner, id));
        volumes.Incoming.Discard(owner, id);
        return true;
    }

    private static void Commit(IncomingStore incoming, string owner, ulong id, InstanceTable table)
    {
        if (incoming.Find(owner, id) is not { Complete: true } copy)
            throw new InstanceRefusedException($"The incoming copy of {owner} is not complete, or gone.");
        if (copy.Committed)
            return;

        // The mark comes first: either a start sees it, or this sees the start.
        incoming.SetCommitted(owner, id, isCommitted: true);
        if (table.LiveSpecs.FirstOrDefault(StorageUse.Of(copy).IsUsedBy) is { } user)
        {
            incoming.SetCommitted(owner, id, isCommitted: false);
            throw new InstanceRefusedException(user.Id + InUse);
        }
    }

    // A sidecar has the volumes of its main instance, and may outlast it.
    private static void DemandUnused(StorageUse storage, InstanceTable table)
    {
        var live = table
            .All.Where(instance => instance.View.State.Phase != InstancePhase.Stopped)
            .Select(instance => instance.Spec);
        if (live.FirstOrDefault(storage.IsUsedBy) is { } user)
            throw new InstanceRefusedException(user.Id + InUse);
    }
}
