using System.Runtime.ExceptionServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>
/// A private mount namespace in which chosen directories can be reached although a directory above them is closed to other users.
/// The closed directory is covered by an empty tmpfs, and each chosen one is mounted at its usual path, so nothing else in there becomes visible.
/// </summary>
/// <remarks>The namespace belongs to one thread, and to the processes that this thread starts.</remarks>
public static class MountView
{
    private const int NewMountNamespace = 0x20000;
    private const nuint NoSetuid = 2,
        NoDevices = 4,
        Bind = 0x1000,
        Recursive = 0x4000,
        Slave = 1 << 19;

    /// <summary>Whether this process may create mount namespaces.</summary>
    public static bool IsAvailable()
    {
        try
        {
            return Enter(() => true);
        }
        catch (IOException)
        {
            return false;
        }
    }

    /// <summary>Runs <paramref name="work"/> on a new thread in a new namespace, and waits for it.</summary>
    public static T Enter<T>(Func<T> work)
    {
        T result = default!;
        ExceptionDispatchInfo? failure = null;
        var thread = new Thread(() =>
        {
            try
            {
                Libc.Demand(Libc.Unshare(NewMountNamespace), "create a mount namespace");
                Libc.Demand(Libc.Mount(null, "/", null, Recursive | Slave, null), "detach the mount namespace");
                result = work();
            }
            catch (Exception problem)
            {
                failure = ExceptionDispatchInfo.Capture(problem);
            }
        });
        thread.Start();
        thread.Join();
        failure?.Throw();
        return result;
    }

    /// <summary>Makes <paramref name="directories"/> reachable. Call it inside <see cref="Enter"/>, with real paths that only root can change.</summary>
    public static void Expose(IEnumerable<string> directories)
    {
        var sources = new List<(string Path, SafeFileHandle Handle)>();
        try
        {
            foreach (var directory in directories.Distinct().Order(StringComparer.Ordinal))
                sources.Add((directory, Libc.Open(directory, Libc.PathOnly)));
            foreach (var (directory, handle) in sources)
            {
                if (ClosedAncestor(directory) is { } closed)
                    Libc.Demand(
                        Libc.Mount("tmpfs", closed, "tmpfs", NoSetuid | NoDevices, "mode=755,size=64k"),
                        $"cover {closed}"
                    );
                if (!Directory.Exists(directory))
                    Attach(handle, Directory.CreateDirectory(directory).FullName);
            }
        }
        finally
        {
            sources.ForEach(source => source.Handle.Dispose());
        }
    }

    /// <summary>Mounts the directory <paramref name="source"/>, opened in this namespace, at <paramref name="target"/>.</summary>
    public static void Attach(SafeFileHandle source, string target) =>
        Libc.Demand(Libc.Mount(source.ProcPath(), target, null, Bind, null), $"mount {target}");

    /// <summary>Mounts a file over another. If that is a symbolic link, the link is covered, so a change of its target does not matter.</summary>
    public static void Cover(string source, string target)
    {
        using var mount = UserNamespace.Detach(source);
        Cover(mount, target);
    }

    /// <summary>The namespace that the launcher gave a process. Null if it has exited, or has none, or has left for one of its own.</summary>
    public static SafeFileHandle? Of(ProcessHandle process, uint user)
    {
        SafeFileHandle view;
        try
        {
            view = Libc.Open($"/proc/{process.Pid}/ns/mnt", Libc.ReadOnly);
        }
        catch (IOException)
        {
            // Without CAP_SYS_PTRACE, root may open it only as the process's own user.
            using (new FileUser(user, user))
                view = Libc.Open($"/proc/{process.Pid}/ns/mnt", Libc.ReadOnly);
        }
        using var owner = NetworkNamespace.OwnerOf(view);
        // A mount in the launcher's own namespace would change the machine's file for everybody.
        var isGiven =
            Libc.InodeOf(view.ProcPath()) != Libc.InodeOf("/proc/self/ns/mnt")
            && Libc.InodeOf(owner.ProcPath()) == Libc.InodeOf("/proc/self/ns/user");
        if (isGiven && !ProcessStat.HasExited(process.Pid, process.StartTicks))
            return view;
        view.Dispose();
        return null;
    }

    /// <summary>As <see cref="Cover(string, string)"/>, in the namespace <paramref name="view"/>, if <paramref name="isNeeded"/> says so in there.</summary>
    public static void CoverIn(SafeFileHandle view, string source, string target, Func<bool> isNeeded) =>
        NetworkNamespace.OnNewThread(() =>
        {
            const int OwnRootDirectory = 0x200;
            using var mount = UserNamespace.Detach(source);
            Libc.Demand(Libc.Unshare(OwnRootDirectory), "leave the launcher's root directory");
            Libc.Demand(Libc.SetNamespace(view, NewMountNamespace), "enter a mount namespace");
            if (isNeeded())
                Cover(mount, target);
            return 0;
        });

    /// <summary>The topmost directory above <paramref name="path"/> that other users may not search; null if there is none.</summary>
    public static string? ClosedAncestor(string path)
    {
        string? closed = null;
        for (var above = Path.GetDirectoryName(path); above is not (null or "/"); above = Path.GetDirectoryName(above))
        {
            if (Directory.Exists(above) && !File.GetUnixFileMode(above).HasFlag(UnixFileMode.OtherExecute))
                closed = above;
        }
        return closed;
    }

    private static unsafe void Cover(SafeFileHandle mount, string target)
    {
        const int MoveMount = 429,
            FromHandle = 4;
        byte none = 0;
        fixed (byte* path = System.Text.Encoding.UTF8.GetBytes(target + '\0'))
            Libc.Demand(
                Libc.Syscall(MoveMount, mount.Number(), (nint)(&none), Libc.CurrentDirectory, (nint)path, FromHandle),
                $"mount {target}"
            );
    }
}
