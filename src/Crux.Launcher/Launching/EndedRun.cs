using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Protocol;

namespace Crux.Launcher.Launching;

/// <summary>Deals with an instance's files when its processes have ended.</summary>
internal static class EndedRun
{
    /// <summary>Notes whether a container has files to lose, and removes what a stopped instance must not leave.</summary>
    public static void Tidy(StoredSpec stored, InstanceFolder folder, InstanceState state, Trash trash)
    {
        var isStopped = state.Phase == InstancePhase.Stopped;
        var layer = new WritableLayer(folder);
        state.KeepsFiles = isStopped && Lifecycle.KeepsFiles(stored.Start.Spec) && layer.Exists;
        // After a shutdown or a reboot the same instance starts again, and needs its files.
        var isOver = isStopped && !state.Interrupted && !state.KeepsFiles;
        state.HasOwnFiles = stored.Start.Spec.Image && !isOver && layer.HasFiles();
        if (isStopped)
            folder.Scrub(stored, trash);
        if (isOver)
            trash.Add(folder.Scratch);
    }
}
