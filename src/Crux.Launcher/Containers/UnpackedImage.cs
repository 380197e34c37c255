using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>The image of a spec, read from its <see cref="ImageFolder"/>. Its files have the image's own uids. Use it outside any instance's view.</summary>
public sealed class UnpackedImage
{
    private readonly bool _isUserListed;
    private readonly string _root;
    private readonly ContainerSpec _container;

    /// <param name="spec">Its <c>user</c> replaces the image's.</param>
    public UnpackedImage(ArtifactStore artifacts, InstanceSpec spec)
    {
        var folder = artifacts.PathOf(spec)!;
        using var json = File.OpenRead(Path.Combine(folder, ImageFolder.ConfigName));
        (Config, _root) = (ImageConfig.Read(json), Path.Combine(folder, ImageFolder.RootName));
        (Source, Trees) = ImageFolder.IsLayered(folder)
            ? (artifacts.Layers.Root, Array.ConvertAll(ImageFolder.LayersOf(folder), LayerBuilder.TreeOf))
            : (_root, [""]);
        var totals = LayerTotals.Read(folder);
        _container = spec.Container ?? new();
        Altered = totals.Altered;
        MayGainRights = _container.LikeDocker
            ? !_container.NoFileCapabilities
            : FileCapabilities.Apply(totals.Capabilities, spec.Container);
        _isUserListed = _container.User.Length > 0;
        var user = _isUserListed ? _container.User : Config.User;
        User = Read(tree =>
        {
            TmpfsModes = ReadTmpfsModes(tree);
            return ImageUser.Find(
                user,
                ReadTable(tree, "/etc/passwd"),
                ReadTable(tree, "/etc/group"),
                _isUserListed,
                _container.Groups
            );
        });
    }

    public ImageConfig Config { get; }

    /// <summary>The directory that holds <see cref="Trees"/>. It may hold the layers of other images too.</summary>
    public string Source { get; }

    /// <summary>The directories that make up its files, lowest first, relative to <see cref="Source"/>.</summary>
    public IReadOnlyList<string> Trees { get; }

    /// <summary>Whether a program may get rights from its file. Otherwise the container runs with <c>no_new_privs</c>.</summary>
    public bool MayGainRights { get; }

    /// <inheritdoc cref="LayerTotals.Altered"/>
    public int Altered { get; }

    public ImageUser User { get; }

    /// <summary>By path. With Docker, a tmpfs without a mode has that of the image's directory.</summary>
    public Dictionary<string, UnixFileMode> TmpfsModes { get; private set; } = [];

    /// <summary>Gives a new volume what the image has at its place; see <see cref="VolumeFiller.Fill"/>.</summary>
    public void Fill(string place, string target, uint firstUser) =>
        Read(tree =>
        {
            VolumeFiller.Fill(tree, place, target, firstUser);
            return true;
        });

    /// <summary>Whether it has a directory at a volume's place.</summary>
    public bool HasDirectory(VolumeSpec volume) =>
        Read(tree => DirectoryAt(tree, ContainerPaths.Of(volume)) is not null);

    /// <summary>The owner and the mode for a new volume. The mode is that of the image's directory at its place.</summary>
    /// <remarks>It belongs to the container's user if there is a <c>user</c> line, or that directory is missing or root's. Docker has no such rule.</remarks>
    public (uint User, uint Group, UnixFileMode Mode) AccessOf(VolumeSpec volume) =>
        Read(tree =>
        {
            var place = DirectoryAt(tree, ContainerPaths.Of(volume));
            var (user, group, mode) = (place?.User ?? 0, place?.Group ?? 0, place?.Mode ?? Modes.Listable);
            if (_container.LikeDocker && _container.FilledVolumes.Contains(volume.Name))
                return (user, group, mode);
            return _isUserListed || user == 0 ? (User.User, User.Group, mode | Modes.Private) : (user, group, mode);
        });

    /// <summary>Lets <paramref name="read"/> see the merged files. They may be mounted only for that call.</summary>
    public T Read<T>(Func<RootedTree, T> read) =>
        Trees is [var only]
            ? read(new(Path.Join(Source, only)))
            : OverlayMount.With(Trees.Select(tree => Path.Join(Source, tree)), changes: null, _root, () =>
                read(new(_root))
            );

    private static FileStatus? DirectoryAt(RootedTree tree, string path) =>
        RawFiles.Inspect(tree.Resolve(path)) is { IsDirectory: true } place ? place : null;

    private Dictionary<string, UnixFileMode> ReadTmpfsModes(RootedTree tree)
    {
        Dictionary<string, UnixFileMode> modes = [];
        foreach (var tmpfs in _container.Tmpfs.Where(it => _container.LikeDocker && !it.HasMode))
        {
            if (DirectoryAt(tree, tmpfs.Path) is { } covered)
                modes[tmpfs.Path] = covered.Mode;
        }
        return modes;
    }

    private static string[] ReadTable(RootedTree tree, string path)
    {
        var place = tree.Resolve(path);
        if (RawFiles.Inspect(place) is not { IsRegular: true })
            return [];
        using var file = RawFiles.OpenRead(place);
        return ImageUser.ReadTable(file);
    }
}
