using System.Runtime.InteropServices;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;
using static Crux.Launcher.Replicas.ReplicaPaths.Names;

namespace Crux.Launcher.Replicas;

/// <summary>The work on the files of an open copy: how it gets its content, shows it, and gives it up.</summary>
/// <remarks>Its calls block. After a power cut at any point, the data is whole in the plain folder or in the content.</remarks>
internal sealed class ReplicaContent(ReplicaSite site, ReplicaPaths paths, ulong serial)
{
    /// <summary>An import or an export goes on to its last pass after so many, even if each is still shorter.</summary>
    private const int MaxPasses = 8;

    private const int ShortPassMs = 1_000,
        NoSpace = 28;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(20);

    private readonly string _owner = paths.Owner;

    public ReplicaFileSystem FileSystem { get; } = new(paths, site.Volumes);

    private string Plain => site.Volumes.FolderOf(_owner);

    private string ExportPath => Path.Combine(paths.Folder, Export);

    private string ExportedPath => Path.Combine(paths.Folder, Exported);

    /// <summary>Seals a plain folder whose import has not finished.</summary>
    private ulong CopyingSeal => serial | 1;

    /// <summary>Seals one whose import may have finished. Only an up-to-date copy can tell.</summary>
    private ulong CommittingSeal => (serial & ~1UL) | 2;

    public bool HasExport => Directory.Exists(ExportedPath);

    /// <summary>Takes over from an earlier launcher or an earlier boot. It does not wait for the device.</summary>
    public void Recover()
    {
        if (FileSystem.IsShown)
        {
            site.Volumes.Mounted.Reserve(_owner);
            return;
        }
        // A power cut leaves the mount point behind.
        Libc.RemoveDirectory(Plain);
        AbandonImport();
    }

    /// <summary>Mounts the file system if there is one, and shows its content. Returns whether it has any.</summary>
    public bool Open(string device, CancellationToken cancellationToken)
    {
        // The peer may have changed the files since.
        File.Delete(paths.Listing);
        if (FileSystem.TryMount(device) && FileSystem.HasContent)
        {
            Show(cancellationToken);
            return true;
        }
        cancellationToken.ThrowIfCancellationRequested();
        Unseal(CopyingSeal);
        Unseal(CommittingSeal);
        return false;
    }

    /// <summary>Ends all users of the content, and unmounts.</summary>
    /// <param name="isFrozen">The launcher could not exit while one of its threads waits for a frozen device.</param>
    public void Close(Func<bool> isFrozen)
    {
        while (site.Volumes.IsMounted(_owner) && (StopInstances() | site.Gate.Evict(_owner, it => it is FolderProgram)))
            Poller.Wait([], LookPeriod);
        while (isFrozen())
            Poller.Wait([], LookPeriod);
        using (site.Instances.LockVolumes(_owner))
            FileSystem.Unmount();
    }

    /// <summary>Gives an unfinished import's plain folder back to its instances.</summary>
    public void AbandonImport() => Unseal(CopyingSeal);

    /// <summary>Call it when the content may change. The next export starts from the files of this one.</summary>
    public void OutdateExport()
    {
        if (!HasExport)
            return;
        Directory.Move(ExportedPath, ExportPath);
        Libc.Flush(paths.Folder);
    }

    /// <summary>Deletes what removed volumes and unfinished tasks have left.</summary>
    public void Tidy()
    {
        new Trash(paths.Trash).Empty();
        Trash.Delete(paths.NextContent);
    }

    /// <summary>Does a task to its end.</summary>
    /// <exception cref="IOException">It has failed.</exception>
    public void Run(ContentTask task, string device, CancellationToken cancellationToken)
    {
        switch (task)
        {
            case ContentTask.None:
                OutdateExport();
                site.Volumes.Trash.Add(ExportPath);
                File.Delete(paths.Listing);
                break;
            case ContentTask.StartEmpty or ContentTask.Import or ContentTask.FinishImport when FileSystem.HasContent:
                break;
            case ContentTask.StartEmpty:
                StartEmpty(device, cancellationToken);
                break;
            case ContentTask.Import:
                Repeat(PrepareImport(device), cancellationToken);
                break;
            case ContentTask.FinishImport:
                FinishImport(PrepareImport(device), cancellationToken);
                break;
            case ContentTask.Export:
                Repeat(PrepareExport(), cancellationToken);
                break;
            case ContentTask.FinishExport:
                FinishExport(PrepareExport(), cancellationToken);
                break;
            default:
                throw new IOException(
                    "The launcher does not know this task. Run 'systemctl restart fulcrum-launcher'."
                );
        }
    }

    /// <summary>Replaces the content with the volumes in a plain folder, in one step. The caller keeps instances from starting.</summary>
    public void Replace(string folder, CancellationToken cancellationToken)
    {
        OutdateExport();
        File.Delete(paths.Listing);
        Trash.Delete(paths.NextContent);
        try
        {
            new FolderCopy(site.Launcher, folder, paths.NextContent, paths.Listing).Pass(
                isLast: true,
                cancellationToken
            );
            Libc.Demand(DiskSyscalls.Exchange(paths.NextContent, paths.Content), $"replace the content of {_owner}");
            FileSystem.Show();
            Libc.Flush(paths.Root);
            cancellationToken.ThrowIfCancellationRequested();
        }
        finally
        {
            File.Delete(paths.Listing);
            if (!cancellationToken.IsCancellationRequested)
                Trash.Delete(paths.NextContent);
        }
    }

    /// <summary>Whether a copy of files has failed for lack of room.</summary>
    public static bool IsFull(Exception problem) =>
        problem.Message.Contains(Marshal.GetPInvokeErrorMessage(NoSpace), StringComparison.Ordinal);

    // Files that change during a pass can make it fail, so only a full disk or the last attempt ends the task.
    private static void Repeat(FolderCopy copy, CancellationToken cancellationToken)
    {
        var lastMs = long.MaxValue;
        for (var pass = 1; pass <= MaxPasses; pass++)
        {
            var began = Libc.BootMs;
            try
            {
                copy.Pass(isLast: false, cancellationToken);
            }
            catch (IOException problem) when (pass < MaxPasses && !IsFull(problem))
            {
                continue;
            }
            var tookMs = Libc.BootMs - began;
            if (tookMs < ShortPassMs || tookMs > lastMs / 4 * 3)
                return;
            lastMs = tookMs;
        }
    }

    private void StartEmpty(string device, CancellationToken cancellationToken)
    {
        // They would be set aside, and deleted a day later.
        if (site.Volumes.HasPlain(_owner) && VolumeStore.NamesIn(Plain).Count > 0)
            throw new IOException(
                $"This node has other volumes of {_owner}, so its copy does not start empty. See 'crux volume ls'."
            );
        FileSystem.Create(device);
        Trash.Delete(paths.NextContent);
        Directory.CreateDirectory(paths.NextContent, Modes.Searchable);
        Commit(cancellationToken);
    }

    private FolderCopy PrepareImport(string device)
    {
        AbandonImport();
        if (!site.Volumes.HasPlain(_owner))
            throw new IOException($"This node has no volumes of {_owner} to copy, or they are moving.");
        FileSystem.Create(device);
        return new(site.Launcher, Plain, paths.NextContent, paths.Listing);
    }

    private void FinishImport(FolderCopy copy, CancellationToken cancellationToken)
    {
        using (LockWhenUnused(stops: false, cancellationToken))
            Seal(CopyingSeal);
        try
        {
            copy.Pass(isLast: true, cancellationToken);
        }
        catch
        {
            AbandonImport();
            throw;
        }
        Seal(CommittingSeal);
        Commit(cancellationToken);
    }

    private void Commit(CancellationToken cancellationToken)
    {
        Directory.Move(paths.NextContent, paths.Content);
        File.Delete(paths.Listing);
        Show(cancellationToken);
    }

    private void Show(CancellationToken cancellationToken)
    {
        if (FileSystem.IsShown)
        {
            FileSystem.Show();
            return;
        }
        using var held = LockWhenUnused(stops: true, cancellationToken);
        Libc.RemoveDirectory(Plain);
        // A plain folder goes only once both copies have what replaces it. See FolderCopy for the order of these two.
        Libc.Flush(paths.Root);
        cancellationToken.ThrowIfCancellationRequested();
        if (Directory.Exists(Plain))
            site.Retired.Add(Plain, _owner);
        FileSystem.Show();
    }

    private FolderCopy PrepareExport()
    {
        if (!FileSystem.HasContent)
            throw new IOException($"The copy of {_owner} has no content to export.");
        OutdateExport();
        return new(site.Launcher, paths.Content, ExportPath, paths.Listing);
    }

    // The driver has sealed the gate, so no user comes after the last.
    private void FinishExport(FolderCopy copy, CancellationToken cancellationToken)
    {
        LockWhenUnused(stops: false, cancellationToken).Dispose();
        while (site.Gate.Evict(_owner, it => it is FolderProgram))
            Pause(cancellationToken);
        copy.Pass(isLast: true, cancellationToken);
        Directory.Move(ExportPath, ExportedPath);
        Libc.Flush(paths.Folder);
    }

    private IDisposable LockWhenUnused(bool stops, CancellationToken cancellationToken)
    {
        for (; ; Pause(cancellationToken))
        {
            var held = site.Instances.LockVolumes(_owner);
            if (stops ? !StopInstances() : FindInstances().Count == 0)
                return held;
            held.Dispose();
        }
    }

    private static void Pause(CancellationToken cancellationToken)
    {
        cancellationToken.WaitHandle.WaitOne(LookPeriod);
        cancellationToken.ThrowIfCancellationRequested();
    }

    // One that has exited for good keeps its record, or a finished job would run again.
    private List<Instance> FindInstances() =>
        [
            .. site.Instances.All.Where(it =>
                it.View.State.Phase is not (InstancePhase.Stopped or InstancePhase.Exited or InstancePhase.Failed)
                && it.Spec.VolumeOwners.Contains(_owner)
            ),
        ];

    // Returns whether any has not stopped yet.
    private bool StopInstances()
    {
        var instances = FindInstances();
        instances.ForEach(instance => instance.Stop(isShutdown: true));
        return instances.Count > 0;
    }

    private void Seal(ulong id)
    {
        site.Volumes.Seal(_owner, id);
        site.Volumes.Refresh();
        site.Changed();
    }

    private void Unseal(ulong id)
    {
        site.Volumes.Unseal(_owner, id);
        site.Volumes.Refresh();
        site.Changed();
    }
}
