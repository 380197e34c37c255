using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>Opens paths with limits on symbolic links, and mounts what is open, with all that is mounted below it.</summary>
public static unsafe class MountTree
{
    /// <summary>The <c>RESOLVE_</c> flags of <c>openat2</c>.</summary>
    public const long NoMagicLinks = 2,
        NoLinks = 4,
        Beneath = 8,
        InRoot = 0x10;

    private const int OpenTree = 428,
        MoveMount = 429,
        OpenAt2 = 437,
        SetAttributes = 442;
    private const int EmptyPath = 0x1000,
        Recursive = 0x8000,
        CloneTree = 1,
        FromHandle = 4,
        ToHandle = 0x40;
    private const int LeavesRoot = 18,
        IsLink = 40;
    private const long ReadOnly = 1,
        NoSetuid = 2,
        NoDevices = 4,
        Mapped = 0x10_0000,
        Private = 1 << 18;

    /// <summary>Returns a descriptor that only names the file; null with the error number if the kernel refuses.</summary>
    /// <param name="directory">Null for an absolute path.</param>
    public static SafeFileHandle? TryOpen(SafeFileHandle? directory, string path, long resolve, out int error)
    {
        var how = stackalloc long[] { Libc.PathOnly | Libc.CloseOnExec, 0, resolve };
        fixed (byte* name = RawPath.Encode(path))
        {
            var number = Libc.Syscall(
                OpenAt2,
                directory?.Number() ?? Libc.CurrentDirectory,
                (nint)name,
                (nint)how,
                3 * sizeof(long)
            );
            error = Marshal.GetLastPInvokeError();
            return number < 0 ? null : new(number, ownsHandle: true);
        }
    }

    /// <summary>Whether <see cref="TryOpen"/> failed because of its flags.</summary>
    public static bool IsAboutLinks(int error) => error is LeavesRoot or IsLink;

    /// <summary>A copy that is attached nowhere, and shares no later mounts with the original.</summary>
    /// <remarks>The flags are set here, because a user namespace can't clear those that it has inherited.</remarks>
    public static SafeFileHandle Clone(SafeFileHandle source, bool isReadOnly)
    {
        byte none = 0;
        const int Flags = EmptyPath | Recursive | CloneTree | Libc.CloseOnExec;
        var tree = Libc.Own(Libc.Syscall(OpenTree, source.Number(), (nint)(&none), Flags, 0), "clone a mount");
        if (TrySet(tree, NoSetuid | NoDevices | (isReadOnly ? ReadOnly : 0), Private, users: 0))
            return tree;
        var reason = Marshal.GetLastPInvokeErrorMessage();
        tree.Dispose();
        throw new IOException($"Can't restrict a mount: {reason}.");
    }

    /// <summary>Makes each file's owner the user with the same number in that namespace. Some file systems, such as NFS, can't.</summary>
    public static bool TryMapOwners(SafeFileHandle tree, SafeFileHandle users) =>
        TrySet(tree, Mapped, propagation: 0, users.Number());

    public static void Attach(SafeFileHandle tree, string target)
    {
        using var place = Libc.Open(target, Libc.PathOnly);
        byte none = 0;
        Libc.Demand(
            Libc.Syscall(MoveMount, tree.Number(), (nint)(&none), place.Number(), (nint)(&none), FromHandle | ToHandle),
            $"mount {target}"
        );
    }

    private static bool TrySet(SafeFileHandle tree, long flags, long propagation, int users)
    {
        byte none = 0;
        var attributes = stackalloc long[] { flags, 0, propagation, users };
        return Libc.Syscall(
                SetAttributes,
                tree.Number(),
                (nint)(&none),
                EmptyPath | Recursive,
                (nint)attributes,
                4 * sizeof(long)
            ) == 0;
    }
}
