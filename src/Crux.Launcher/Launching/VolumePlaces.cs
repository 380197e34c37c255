using Crux.Contracts.Instances;

namespace Crux.Launcher.Launching;

/// <summary>Where the folders of a <see cref="VolumeRun"/> are.</summary>
/// <param name="Folder">It has those that the program works in, each under its name.</param>
/// <param name="Source">A second such folder, which the program may only read; null for none.</param>
/// <param name="LockPath">For a program that changes or reads a copy: a file that stays locked until its last process has exited.</param>
/// <param name="User">The first of their uids; null if all are mounts, which any block of uids can have.</param>
internal sealed record VolumePlaces(string Folder, string? Source, string? LockPath, uint? User)
{
    /// <exception cref="InstanceRefusedException">One is missing, or must not be used now.</exception>
    public static VolumePlaces Of(VolumeRun run, VolumeStore volumes)
    {
        var owner = run.Owner;
        var incoming = volumes.Incoming;
        if (run.Seal != 0 && volumes.SealOf(owner) != run.Seal)
            throw new InstanceRefusedException($"The volumes of {owner} may be in use.");
        if (run.SourceCopy != 0)
        {
            // To undo the preparation of a committed copy would delete the new data, when the old may be gone.
            if (incoming.Find(owner, run.SourceCopy)?.Committed != run.SourceCommitted)
                throw new InstanceRefusedException($"The restore of {owner} is at another step, or has ended.");
            var copy = incoming.FolderOf(owner, run.SourceCopy);
            return new(
                volumes.FolderOf(owner),
                copy,
                incoming.OpenForReading(owner, run.SourceCopy),
                UserOf(copy, run.Names, owner)
            );
        }

        var own = volumes.FolderOf(owner);
        var volumeNames = run.Names.Except(run.Mounts.Keys).ToList();
        if (run.Incoming == 0)
        {
            volumes.DemandSettled([owner], run.Mounts.Values);
            return new(
                own,
                Source: null,
                LockPath: null,
                volumeNames.Count == 0 ? null : UserOf(own, volumeNames, owner)
            );
        }

        var folder = incoming.FolderOf(owner, run.Incoming);
        var user = UserOf(folder, run.Names, owner);
        if (run.WithSource && volumeNames.Count > 0 && UserOf(own, volumeNames, owner) != user)
            throw new InstanceRefusedException(
                $"The volumes of {owner} were removed or replaced. See 'crux volume ls'."
            );
        return new(folder, run.WithSource ? own : null, incoming.OpenForWriting(owner, run.Incoming), user);
    }

    private static uint UserOf(string folder, IEnumerable<string> names, string owner) =>
        names.All(name => Directory.Exists(Path.Combine(folder, name))) && VolumeUser.Read(folder) is { } user
            ? user
            : throw new InstanceRefusedException($"A volume of {owner} is missing on this node. See 'crux volume ls'.");
}
