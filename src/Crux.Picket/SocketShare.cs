using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Picket;

/// <summary>Opens the node's socket to instances, and nothing else in its directory: a hard link in a folder of its own, and an ACL entry for their group.</summary>
internal static class SocketShare
{
    public static string FolderOf(string socket) => Path.GetFullPath(socket) + ".d";

    /// <summary>Links the socket of this daemon. Running instances see the new link, because the folder stays the same.</summary>
    /// <exception cref="IOException">The file system refuses.</exception>
    public static void Publish(string socket, uint group)
    {
        var folder = Directory.CreateDirectory(FolderOf(socket));
        folder.UnixFileMode = Modes.Searchable;
        // Version 2, then (tag, rights, id) for the owner, the owning group, the instances' group, the mask and others.
        const uint ReadWrite = 6 << 16,
            NoId = uint.MaxValue;
        uint[] acl =
        [
            2,
            0x01 | ReadWrite,
            NoId,
            0x04 | ReadWrite,
            NoId,
            0x08 | ReadWrite,
            group,
            0x10 | ReadWrite,
            NoId,
            0x20,
            NoId,
        ];
        var value = acl.SelectMany(BitConverter.GetBytes).ToArray();
        if (Libc.SetAttribute(socket, "system.posix_acl_access", value, value.Length, 0) < 0)
            Libc.Demand(Libc.ChangeOwner(socket, NoId, group), $"set an ACL or a group on {socket}");
        var link = Path.Combine(folder.FullName, Sandbox.SocketName);
        File.Delete(link);
        Libc.Demand(Libc.Link(socket, link), $"create {link}");
    }
}
