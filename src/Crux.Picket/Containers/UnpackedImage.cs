using Crux.Picket.Launching;
using Crux.Picket.Linux;

namespace Crux.Picket.Containers;

/// <summary>An image on disk: <c>config.json</c>, and its merged layers in <c>rootfs</c> with the image's own uids. Only root can reach it.</summary>
internal sealed class UnpackedImage
{
    private const string ConfigName = "config.json", RootName = "rootfs";

    /// <summary>A longer list of users or groups is ignored.</summary>
    private const int MaxTableBytes = 1 << 20;

    public UnpackedImage(string folder)
    {
        using var json = File.OpenRead(Path.Combine(folder, ConfigName));
        (Config, Tree) = (ImageConfig.Read(json), new RootedTree(Path.Combine(folder, RootName)));
        User = ImageUser.Find(Config.User, ReadTable("/etc/passwd"), ReadTable("/etc/group"));
    }

    public ImageConfig Config { get; }

    public RootedTree Tree { get; }

    public ImageUser User { get; }

    /// <summary>Fills an empty <paramref name="folder"/>, and flushes it.</summary>
    /// <param name="config">Verified by the caller.</param>
    /// <param name="receiveLayer">Writes the next layer, which may be compressed.</param>
    public static void Create(string folder, Stream config, Action<FileStream> receiveLayer)
    {
        File.SetUnixFileMode(folder, Modes.Private);
        var (stack, bytesLeft) = (new LayerStack(new RootedTree(Directory.CreateDirectory(Path.Combine(folder, RootName)).FullName)), LayerContent.MaxImageBytes);
        foreach (var expected in ImageConfig.Read(config).Layers)
        {
            using FileStream layer = Temporary("layer"), tar = Temporary("tar");
            receiveLayer(layer);
            bytesLeft -= LayerContent.CopyTo(layer, tar, expected, bytesLeft, CancellationToken.None);
            stack.Apply(tar);
        }
        config.Position = 0;
        using (var copy = File.Create(Path.Combine(folder, ConfigName)))
            config.CopyTo(copy);
        Libc.Flush(folder, wholeFileSystem: true);

        FileStream Temporary(string name) => new(Path.Combine(folder, name), new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Options = FileOptions.DeleteOnClose });
    }

    /// <summary>The owner and the mode for a new volume: those of the image's directory at its place, unless that is missing or root's.</summary>
    public (uint User, uint Group, UnixFileMode Mode) AccessAt(string path) => Tree.Resolve(path) is var place && Directory.Exists(place) && Libc.OwnersOf(place) is { User: > 0 } owners
        ? (owners.User, owners.Group, File.GetUnixFileMode(place))
        : (User.User, User.Group, Modes.Listable);

    private string[] ReadTable(string path) => new FileInfo(Tree.Resolve(path)) is { Exists: true, Length: <= MaxTableBytes } file ? File.ReadAllLines(file.FullName) : [];
}
