using Crux.Contracts.Instances;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Looks at the paths of the node that containers mount, and only at those to which the node consents.</summary>
internal sealed class MountSources(ConsentFile consent)
{
    /// <summary>Whether it is a file, or a directory with more than the folder that a new file system has.</summary>
    public static bool HasFiles(string path) =>
        !Directory.Exists(path)
        || Directory.EnumerateFileSystemEntries(path).Any(entry => Path.GetFileName(entry) != "lost+found");

    public MountState Inspect(MountSpec mount)
    {
        try
        {
            using var source = HostMounts.OpenSource(mount, consent);
            return new() { HasFiles = HasFiles(source.ProcPath()) };
        }
        catch (InstanceRefusedException refusal)
        {
            return new() { Problem = refusal.Message };
        }
    }

    /// <summary>By their targets, what tells the sources of the writable mounts from all other files, whatever path leads there.</summary>
    public Dictionary<string, string> Identify(InstanceSpec spec)
    {
        var ids = new Dictionary<string, string>();
        foreach (var mount in WritableOf(spec))
        {
            if (IdOf(mount) is { } id)
                ids[mount.Target] = id;
        }
        return ids;
    }

    /// <summary>Refuses a second writer that proctor can't recognize, because a folder was renamed, or a link leads to it.</summary>
    /// <param name="others">The live instances, each with what <see cref="Identify"/> said at its start.</param>
    /// <exception cref="InstanceRefusedException">Another instance has the same files at the same place, by another path.</exception>
    public void DemandNoTwin(
        InstanceSpec spec,
        IEnumerable<(InstanceSpec Spec, IDictionary<string, string>? Ids)> others
    )
    {
        var twins =
            from mount in WritableOf(spec)
            from other in others
            from theirs in WritableOf(other.Spec)
            where theirs.Target == mount.Target && theirs.Source != mount.Source
            let id = IdOf(mount)
            where id is not null && (id == IdOf(theirs) || other.Ids?.Contains(new(theirs.Target, id)) is true)
            select $"{other.Spec.Instance} already writes to {mount.Source}, which it knows as {theirs.Source}, and a second writer "
                + "would destroy a database. Stop it first. If two writers are safe, give both the same path, with 'shared'.";
        if (twins.FirstOrDefault() is { } refusal)
            throw new InstanceRefusedException(refusal);
    }

    /// <summary>Refuses to take over data that another program still uses.</summary>
    /// <exception cref="InstanceRefusedException">A process outside Crux writes to one of these paths.</exception>
    public void DemandNoOutsideWriter(InstanceSpec spec, IList<string> newPaths)
    {
        foreach (var mount in WritableOf(spec).Where(mount => newPaths.Contains(mount.Source)))
        {
            using var source = HostMounts.OpenSource(mount, consent);
            if (OutsideWriters.Find(RawFiles.ReadLink(source.ProcPath())) is { } writer)
                throw new InstanceRefusedException(
                    $"{mount.Source} is in use outside Crux, and a second writer would destroy a database. {writer}. "
                        + "Stop it first. If two writers are safe, add 'shared' to the mount ('x-crux: shared' in a Compose file)."
                );
        }
    }

    private static IEnumerable<MountSpec> WritableOf(InstanceSpec spec) =>
        spec.Container?.Mounts.Where(mount => !mount.ReadOnly) ?? [];

    private string? IdOf(MountSpec mount)
    {
        try
        {
            using var source = HostMounts.OpenSource(mount, consent);
            return DirectoryEntries.Inspect(source, "\0"u8) is { } status
                ? $"{status.Device:x}:{status.Inode:x}"
                : null;
        }
        catch (InstanceRefusedException)
        {
            return null;
        }
    }
}
