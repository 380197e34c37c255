using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>Mounts directories as one with overlayfs. Call it inside <see cref="MountView.Enter"/>.</summary>
public static class OverlayMount
{
    private const nuint NoSetuid = 2,
        NoDevices = 4;
    private const int Lazily = 2;

    // Whatever the kernel's defaults are, the upper directory must hold whole files, and refer to nothing below it.
    private const string SelfContained = "index=off,metacopy=off,redirect_dir=off";

    /// <param name="lower">The lowest first. Without <paramref name="changes"/> there must be two.</param>
    /// <param name="changes">A directory with <c>upper</c> and <c>work</c> in it; null for a read-only mount.</param>
    /// <param name="makesLayer">Whether <c>upper</c> will be a lower directory of later mounts.</param>
    /// <param name="obeysFiles">Whether the capabilities and setuid bits of files take effect.</param>
    /// <param name="hasDevices">Whether its device files can be opened.</param>
    public static void Mount(
        IEnumerable<string> lower,
        string? changes,
        string target,
        bool makesLayer = false,
        bool obeysFiles = false,
        bool hasDevices = false
    )
    {
        List<SafeFileHandle> handles = [];
        try
        {
            // By descriptor, because a comma or a colon in a path would end the option, and 128 paths would not fit.
            List<string> options = [$"lowerdir={string.Join(':', lower.Reverse().Select(Open))}"];
            if (changes is not null && Open(changes) is var above)
                options.Add($"upperdir={above}/upper,workdir={above}/work");
            // With "volatile" an unmount does not flush the whole disk, but fsync does nothing. So a container's files can't have it.
            // An index would tie those files to the inodes of the image, which may be unpacked again.
            options.Add(makesLayer ? $"volatile,{SelfContained}" : "index=off");
            var result = Libc.Mount(
                "overlay",
                target,
                "overlay",
                (hasDevices ? 0 : NoDevices) | (obeysFiles ? 0 : NoSetuid),
                string.Join(',', options)
            );
            Libc.Demand(result, "mount the image (containers need Linux 5.19 with overlayfs)");
        }
        finally
        {
            handles.ForEach(handle => handle.Dispose());
        }

        string Open(string path)
        {
            handles.Add(Libc.Open(path, Libc.PathOnly));
            return handles[^1].ProcPath();
        }
    }

    /// <summary>Runs <paramref name="work"/> in a mount namespace of its own, with the directories mounted at <paramref name="target"/>.</summary>
    /// <remarks>Call it outside <see cref="MountView.Enter"/>.</remarks>
    public static T With<T>(IEnumerable<string> lower, string? changes, string target, Func<T> work) =>
        MountView.Enter(() =>
        {
            Mount(lower, changes, target, makesLayer: changes is not null);
            try
            {
                return work();
            }
            finally
            {
                Unmount(target);
            }
        });

    /// <summary>Takes any mount out of this namespace. An overlay that was made from it keeps working.</summary>
    public static void Unmount(string target) => Libc.Demand(Libc.Unmount(target, Lazily), $"unmount {target}");
}
