using System.Globalization;
using System.Net.Sockets;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>A pidfd: it refers to one process, even after its pid is reused. It becomes readable when the process exits.</summary>
public sealed unsafe class ProcessHandle : IDisposable
{
    private const int SendSignal = 424,
        OpenPidFd = 434,
        GetDescriptor = 438;
    private const int NoHang = 1,
        SigStop = 19;

    private ProcessHandle(SafeFileHandle handle, int pid, ulong startTicks) =>
        (Handle, Pid, StartTicks) = (handle, pid, startTicks);

    public SafeFileHandle Handle { get; }

    public int Pid { get; }

    public ulong StartTicks { get; }

    /// <summary>Opens a child, or the child of an <see cref="ExitKeeper"/>, that has not been reaped.</summary>
    public static ProcessHandle OfChild(int pid) =>
        new(
            Libc.Own(Libc.Syscall(OpenPidFd, pid, 0, 0, 0), "open a pidfd (Linux 5.3 or later is needed)"),
            pid,
            ProcessStat.Of(pid)?.StartTicks ?? 0
        );

    /// <summary>Opens the process with this pid and start time. Null if it is gone or the pid belongs to another process now.</summary>
    public static ProcessHandle? Adopt(int pid, ulong startTicks)
    {
        var number = pid > 0 ? Libc.Syscall(OpenPidFd, pid, 0, 0, 0) : -1;
        if (number < 0)
            return null;
        var process = new ProcessHandle(new SafeFileHandle(number, ownsHandle: true), pid, startTicks);
        if (ProcessStat.Of(pid)?.StartTicks == startTicks)
            return process;
        process.Dispose();
        return null;
    }

    /// <summary>Thread-safe. Does nothing once the process is gone or the handle is closed.</summary>
    public void Signal(int signal)
    {
        var held = false;
        try
        {
            Handle.DangerousAddRef(ref held);
            _ = Libc.Syscall(SendSignal, Handle.Number(), signal, 0, 0);
        }
        catch (ObjectDisposedException) { }
        finally
        {
            if (held)
                Handle.DangerousRelease();
        }
    }

    /// <summary>Kills the process group of a child that has not been reaped, and those of its children: crun starts a command in a new session.</summary>
    public void KillGroups()
    {
        Signal(SigStop);
        foreach (var child in WaitForExit(TimeSpan.Zero) ? [] : ProcessStat.Find((_, stat) => stat.Parent == Pid))
            Libc.Kill(ProcessStat.Of(child) is { Group: > 1 } stat ? -stat.Group : child, Libc.SigKill);
        Libc.Kill(-Pid, Libc.SigKill);
    }

    /// <summary>Copies of its sockets, which the caller owns. None if it is gone, without the right to trace it, or before Linux 5.6.</summary>
    public List<Socket> BorrowSockets()
    {
        List<Socket> sockets = [];
        try
        {
            foreach (var path in Directory.GetFileSystemEntries($"/proc/{Pid}/fd").Where(IsSocket))
            {
                var number = int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture);
                if (Libc.Syscall(GetDescriptor, Handle.Number(), number, 0, 0) is >= 0 and var copy)
                    sockets.Add(new(new SafeSocketHandle((nint)copy, ownsHandle: true)));
            }
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException or SocketException)
        {
            // It has exited, or has closed that one.
        }
        return sockets;

        static bool IsSocket(string path) =>
            new FileInfo(path).LinkTarget?.StartsWith("socket:", StringComparison.Ordinal) is true;
    }

    public bool WaitForExit(TimeSpan limit) => Poller.Wait([Handle.Number()], limit).Count > 0;

    /// <summary>The wait status of a process that has exited. Null if it was not a child and the kernel no longer tells.</summary>
    public int? Reap()
    {
        if (ProcessStat.Of(Pid)?.StartTicks == StartTicks && Libc.WaitPid(Pid, out var status, NoHang) == Pid)
            return status;
        if (ProcessStat.WaitStatusOf(Pid, StartTicks) is { } shown)
            return shown;
        // PIDFD_GET_INFO with PIDFD_INFO_EXIT, since Linux 6.15.
        const uint GetInfo = 0xC040_FF0B;
        const int WantExit = 8,
            ExitField = 15;
        var info = stackalloc int[16];
        new Span<int>(info, 16).Clear();
        info[0] = WantExit;
        return Libc.Ioctl(Handle, GetInfo, info) == 0 && (info[0] & WantExit) != 0 ? info[ExitField] : null;
    }

    public void Dispose() => Handle.Dispose();
}
