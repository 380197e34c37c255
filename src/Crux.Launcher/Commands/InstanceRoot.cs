using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Launching;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Commands;

/// <summary>Opens the root directory of a running instance, with all that is mounted there.</summary>
internal static class InstanceRoot
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(10),
        Pause = TimeSpan.FromMilliseconds(10);

    /// <summary>The instance's main process. The caller owns the handle.</summary>
    /// <exception cref="InstanceRefusedException">It has none.</exception>
    public static ProcessHandle MainOf(Instance instance) =>
        (instance.Tree?.Main is { } main ? ProcessHandle.Adopt(main.Pid, main.StartTicks) : null) ?? throw NotRunning();

    /// <exception cref="InstanceRefusedException">The instance does not run.</exception>
    public static SafeFileHandle Open(Instance instance, ProcessHandle main)
    {
        var endMs = Libc.BootMs + (long)StartLimit.TotalMilliseconds;
        do
        {
            if (TryOpen(instance, main) is { } root)
                return root;
        } while (!main.WaitForExit(Pause) && Libc.BootMs < endMs);
        throw NotRunning();
    }

    private static SafeFileHandle? TryOpen(Instance instance, ProcessHandle main)
    {
        try
        {
            if ((instance.Spec.Image ? FindInside(main) : main.Pid) is not { } pid)
                return null;
            var root = Libc.Open($"/proc/{pid}/root", Libc.PathOnly);
            // Otherwise the pid may have gone to another process.
            if (!main.WaitForExit(TimeSpan.Zero) && (pid == main.Pid || ProcessStat.Of(pid)?.Parent == main.Pid))
                return root;
            root.Dispose();
            return null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    // The runtime's child sees the node's files until it has become the container's program.
    private static int? FindInside(ProcessHandle runtime) =>
        ContainerInit.FirstProcessOf(runtime.Pid) is { } first
        && ProgramOf(first) is { } program
        && ProgramOf(runtime.Pid) is { } outer
        && program != outer
        && NamespaceOf(first) != NamespaceOf(runtime.Pid)
            ? first
            : null;

    private static (long, long)? ProgramOf(int pid) => RawFiles.Inspect($"/proc/{pid}/exe", followLast: true)?.Identity;

    private static ulong NamespaceOf(int pid) => Libc.InodeOf($"/proc/{pid}/ns/mnt");

    private static InstanceRefusedException NotRunning() => new("The instance has no running process. See 'crux ps'.");
}
