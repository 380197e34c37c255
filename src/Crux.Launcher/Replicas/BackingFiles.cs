using Crux.Launcher.Disks;
using Crux.Linux;
using static Crux.Launcher.Replicas.ReplicaPaths.Names;

namespace Crux.Launcher.Replicas;

/// <summary>The two preallocated files that hold a copy, and their loop devices.</summary>
/// <remarks>DRBD's metadata has a file of its own. At the end of the data, a power cut during growth would lose its place.</remarks>
internal sealed class BackingFiles(string folder)
{
    private const long MiB = 1 << 20;

    private string DataPath => Path.Combine(folder, Data);

    private string MetadataPath => Path.Combine(folder, Metadata);

    public static long DeviceBytesFor(long sizeBytes) => (sizeBytes + MiB - 1) / MiB * MiB;

    public static long RoomFor(long sizeBytes) => DeviceBytesFor(sizeBytes) + MetadataBytesFor(sizeBytes);

    /// <summary>Creates or enlarges the files.</summary>
    /// <exception cref="IOException">The disk lacks the room.</exception>
    public void Allocate(long sizeBytes)
    {
        var needed = RoomFor(sizeBytes) - LengthOf(DataPath) - LengthOf(MetadataPath);
        if (DiskRoom.Of(folder) is { TotalBytes: > 0 } room && room.FreeBytes < needed)
            throw new IOException(
                $"The node's disk has {DiskText.Size(room.FreeBytes)} free, and the copy needs {DiskText.Size(needed)} more."
            );
        // First, so that the bitmap always covers the data.
        Allocate(MetadataPath, MetadataBytesFor(sizeBytes));
        Allocate(DataPath, DeviceBytesFor(sizeBytes));
    }

    public void CreateMetadata()
    {
        // Without a minor. drbdmeta would lock that, while another copy may be taking it.
        DiskTool.Run("drbdmeta", "--force", "-", "v08", MetadataPath, "flex-external", "create-md");
        Libc.Flush(MetadataPath);
    }

    /// <summary>Gives each file a loop device, unless it has one, and a link to that in <paramref name="links"/>.</summary>
    public void Attach(string links)
    {
        foreach (var name in new[] { Data, Metadata })
        {
            var link = Path.Combine(links, name);
            var device = Loop(Path.Combine(folder, name));
            File.Delete(link);
            File.CreateSymbolicLink(link, device);
        }
    }

    /// <summary>Has the loop devices take the files' present sizes.</summary>
    public void Resize()
    {
        foreach (var device in LoopsOf(MetadataPath).Concat(LoopsOf(DataPath)))
            DiskTool.Run("losetup", "--set-capacity", device);
    }

    public void Detach()
    {
        foreach (var device in LoopsOf(MetadataPath).Concat(LoopsOf(DataPath)))
            DiskTool.Run("losetup", "--detach", device);
    }

    // The bitmap has one bit for 4 KiB.
    private static long MetadataBytesFor(long sizeBytes) => DeviceBytesFor(sizeBytes >> 15) + MiB;

    private static long LengthOf(string path) => File.Exists(path) ? new FileInfo(path).Length : 0;

    private static void Allocate(string path, long bytes)
    {
        using var file = Libc.Open(path, Libc.WriteOnly | Libc.Create);
        Libc.Demand(DiskSyscalls.Allocate(file, 0, 0, bytes), $"allocate {path}");
        Posix.Flush(file, path);
    }

    private static string[] LoopsOf(string path) =>
        DiskTool
            .Run("losetup", "--noheadings", "--output", "NAME", "--associated", path)
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private static string Loop(string path)
    {
        string[] arguments = ["--find", "--nooverlap", "--show", path];
        try
        {
            return DeviceIn(DiskTool.Run("losetup", ["--direct-io=on", .. arguments]));
        }
        catch (IOException)
        {
            // Some file systems have no direct IO. The loop device passes each flush on all the same.
            return DeviceIn(DiskTool.Run("losetup", arguments));
        }

        static string DeviceIn(string output) =>
            output.Split('\n').FirstOrDefault(line => line.StartsWith("/dev/", StringComparison.Ordinal))
            ?? throw new IOException($"losetup names no device: {output}");
    }
}
