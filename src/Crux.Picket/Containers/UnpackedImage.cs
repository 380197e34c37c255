using Crux.Picket.Launching;
using Crux.Picket.Linux;

namespace Crux.Picket.Containers;

/// <summary>An image on disk: <c>config.json</c>, and its merged layers in <c>rootfs</c> with the image's own uids. Only root can reach it.</summary>
internal sealed class UnpackedImage
{
    private const string ConfigName = "config.json", RootName = "rootfs";

    /// <summary>A longer list of users or groups is ignored.</summary>
    private const int MaxTableBytes = 1 << 20;

    private readonly bool _isUserListed;

    /// <param name="spec">Its <c>user</c> replaces the image's.</param>
    public UnpackedImage(string folder, InstanceSpec spec)
    {
        using var json = File.OpenRead(Path.Combine(folder, ConfigName));
        (Config, Tree) = (ImageConfig.Read(json), new RootedTree(Path.Combine(folder, RootName)));
        _isUserListed = spec.Container is { User.Length: > 0 };
        User = ImageUser.Find(_isUserListed ? spec.Container.User : Config.User, ReadTable("/etc/passwd"), ReadTable("/etc/group"), _isUserListed);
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
    /// <remarks>With a <c>user</c> line, that user is always the owner.</remarks>
    public (uint User, uint Group, UnixFileMode Mode) AccessAt(string path)
    {
        var place = Tree.Resolve(path);
        if (!Directory.Exists(place) || Libc.OwnersOf(place) is not { User: > 0 } owners)
            return (User.User, User.Group, Modes.Listable);
        return _isUserListed ? (User.User, User.Group, File.GetUnixFileMode(place)) : (owners.User, owners.Group, File.GetUnixFileMode(place));
    }

    private string[] ReadTable(string path) => new FileInfo(Tree.Resolve(path)) is { Exists: true, Length: <= MaxTableBytes } file ? File.ReadAllLines(file.FullName) : [];
}
