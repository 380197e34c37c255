using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>The image of a spec, read from its <see cref="ImageFolder"/>. Its files have the image's own uids. Use it outside any instance's view.</summary>
public sealed class UnpackedImage
{
    /// <summary>A longer list of users or groups is ignored.</summary>
    private const int MaxTableBytes = 1 << 20;

    private readonly bool _isUserListed;
    private readonly string _root;

    /// <param name="spec">Its <c>user</c> replaces the image's.</param>
    public UnpackedImage(ArtifactStore artifacts, InstanceSpec spec)
    {
        var folder = artifacts.PathOf(spec)!;
        using var json = File.OpenRead(Path.Combine(folder, ImageFolder.ConfigName));
        (Config, _root) = (ImageConfig.Read(json), Path.Combine(folder, ImageFolder.RootName));
        (Source, Trees) = ImageFolder.IsLayered(folder)
            ? (artifacts.Layers.Root, Array.ConvertAll(ImageFolder.LayersOf(folder), LayerBuilder.TreeOf))
            : (_root, [""]);
        HasFileCapabilities = FileCapabilities.Apply(LayerTotals.Read(folder).Capabilities, spec.Container);
        _isUserListed = spec.Container is { User.Length: > 0 };
        var user = _isUserListed ? spec.Container.User : Config.User;
        User = Read(tree =>
            ImageUser.Find(user, ReadTable(tree, "/etc/passwd"), ReadTable(tree, "/etc/group"), _isUserListed)
        );
    }

    public ImageConfig Config { get; }

    /// <summary>The directory that holds <see cref="Trees"/>. It may hold the layers of other images too.</summary>
    public string Source { get; }

    /// <summary>The directories that make up its files, lowest first, relative to <see cref="Source"/>.</summary>
    public IReadOnlyList<string> Trees { get; }

    /// <summary>Whether a file has a capability that the spec lets it give.</summary>
    public bool HasFileCapabilities { get; }

    public ImageUser User { get; }

    /// <summary>Gives a new volume what the image has at its place; see <see cref="VolumeFiller.Fill"/>.</summary>
    public void Fill(string place, string target, uint firstUser) =>
        Read(tree =>
        {
            VolumeFiller.Fill(tree, place, target, firstUser);
            return true;
        });

    /// <summary>The owner and the mode for a new volume: those of the image's directory at its place, unless that is missing or root's.</summary>
    /// <remarks>With a <c>user</c> line, that user is always the owner.</remarks>
    public (uint User, uint Group, UnixFileMode Mode) AccessAt(string path) =>
        Read(tree =>
        {
            if (RawFiles.Inspect(tree.Resolve(path)) is not { IsDirectory: true, User: > 0 } place)
                return (User.User, User.Group, Modes.Listable);
            return _isUserListed ? (User.User, User.Group, place.Mode) : (place.User, place.Group, place.Mode);
        });

    /// <summary>Lets <paramref name="read"/> see the merged files. They may be mounted only for that call.</summary>
    public T Read<T>(Func<RootedTree, T> read) =>
        Trees is [var only]
            ? read(new(Path.Join(Source, only)))
            : OverlayMount.With(Trees.Select(tree => Path.Join(Source, tree)), changes: null, _root, () =>
                read(new(_root))
            );

    private static string[] ReadTable(RootedTree tree, string path)
    {
        var place = tree.Resolve(path);
        if (RawFiles.Inspect(place) is not { IsRegular: true, SizeBytes: <= MaxTableBytes })
            return [];
        using var reader = new StreamReader(RawFiles.OpenRead(place));
        return reader.ReadToEnd().Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
    }
}
