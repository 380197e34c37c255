using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>User namespaces in which a block of uids appears as 0 to 65,535, and mounts whose files have those owners.</summary>
public static unsafe class UserNamespace
{
    /// <summary>The gid under which the group of all instances appears inside.</summary>
    public const uint SharedGroup = UserBlocks.Size;

    private const int OpenTree = 428,
        MoveMount = 429,
        SetMountAttributes = 442;
    private const int EmptyPath = 0x1000,
        Clone = 1,
        FromHandle = 4,
        ToHandle = 0x40;
    private const long ReadOnly = 1,
        Mapped = 0x10_0000;

    public static SafeFileHandle Create(uint firstUser, uint sharedGroup) => Create(firstUser, sharedGroup, "user");

    /// <summary>Returns a new network namespace that belongs to a new user namespace, so that capabilities in that one apply to it.</summary>
    public static SafeFileHandle CreateWithNetwork(uint firstUser, uint sharedGroup) =>
        Create(firstUser, sharedGroup, "net");

    /// <summary>A namespace for a mount on which so many uids and gids of the disk appear as others.</summary>
    public static SafeFileHandle CreateForMount(uint userOnDisk, uint user, uint groupOnDisk, uint group, uint count) =>
        Create($"{userOnDisk} {user} {count}", $"{groupOnDisk} {group} {count}", "user");

    private static SafeFileHandle Create(uint firstUser, uint sharedGroup, string kind) =>
        Create(
            $"0 {firstUser} {UserBlocks.Size}",
            $"0 {firstUser} {UserBlocks.Size}\n{SharedGroup} {sharedGroup} 1",
            kind
        );

    private static SafeFileHandle Create(string userMap, string groupMap, string kind)
    {
        // A process with threads can't create one, so a child does. Its echo shows that it has.
        var (input, output) = (Libc.CreatePipe(), Libc.CreatePipe());
        using SafeFileHandle inReader = input.Reader,
            inWriter = input.Writer,
            outReader = output.Reader,
            outWriter = output.Writer;
        var pid = Spawner.Start(
            [Spawner.Tool("unshare"), "--user", $"--{kind}", Spawner.Tool("cat")],
            [],
            new(outWriter, Input: inReader)
        );
        try
        {
            outWriter.Dispose();
            Libc.Write(inWriter, "."u8, 1);
            var answer = new byte[256];
            if (
                Encoding.UTF8.GetString(answer, 0, (int)Math.Max(0, Libc.Read(outReader, answer, answer.Length))) != "."
                || !Cgroup.TryWrite($"/proc/{pid}/uid_map", userMap)
                || !Cgroup.TryWrite($"/proc/{pid}/gid_map", groupMap)
            )
            {
                throw new IOException("Can't create a user namespace. Check 'sysctl user.max_user_namespaces'.");
            }
            return Libc.Open($"/proc/{pid}/ns/{kind}", Libc.ReadOnly);
        }
        finally
        {
            Libc.Kill(pid, Libc.SigKill);
            Libc.WaitPid(pid, out _, 0);
        }
    }

    /// <summary>The namespace of a process; null unless it is alive and in the one for <paramref name="firstUser"/>.</summary>
    public static SafeFileHandle? Of(ProcessHandle process, uint firstUser)
    {
        if (
            File.ReadAllText($"/proc/{process.Pid}/uid_map").Split(' ', StringSplitOptions.RemoveEmptyEntries)
                is not ["0", var first, _]
            || first != $"{firstUser}"
        )
            return null;
        var handle = Libc.Open($"/proc/{process.Pid}/ns/user", Libc.ReadOnly);
        if (!process.WaitForExit(TimeSpan.Zero))
            return handle;
        handle.Dispose();
        return null;
    }

    /// <summary>A mount of <paramref name="directory"/> that is attached nowhere.</summary>
    public static SafeFileHandle Detach(string directory)
    {
        using var source = Libc.Open(directory, Libc.PathOnly);
        byte none = 0;
        return Libc.Own(
            Libc.Syscall(OpenTree, source.Number(), (nint)(&none), EmptyPath | Clone | Libc.CloseOnExec, 0),
            $"clone the mount of {directory}"
        );
    }

    /// <summary>Attaches a mount from <see cref="Detach"/> read-only, with its owners moved into the namespace's block.</summary>
    public static void AttachMapped(SafeFileHandle mount, SafeFileHandle users, string target)
    {
        using var place = Libc.Open(target, Libc.PathOnly);
        byte none = 0;
        var attributes = stackalloc long[] { ReadOnly | Mapped, 0, 0, users.Number() };
        Libc.Demand(
            Libc.Syscall(
                SetMountAttributes,
                mount.Number(),
                (nint)(&none),
                EmptyPath,
                (nint)attributes,
                4 * sizeof(long)
            ),
            "map the image's uids (containers need Linux 5.19, and ext4, XFS or Btrfs)"
        );
        Libc.Demand(
            Libc.Syscall(
                MoveMount,
                mount.Number(),
                (nint)(&none),
                place.Number(),
                (nint)(&none),
                FromHandle | ToHandle
            ),
            $"mount {target}"
        );
    }
}
