using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>The two formats of an unpacked image. Both have <c>config.json</c>, and only root can reach them.</summary>
/// <remarks>
/// A flat image has its merged layers in <c>rootfs</c>, as release 0.2.0 wrote it.
/// A layered one lists its layers in <c>layers</c>, and its <c>rootfs</c> is an empty mount point. It has another name, which that release ignores.
/// An image that is unpacked exactly (see <see cref="LayerStack"/>) has a further word in its name.
/// </remarks>
internal static class ImageFolder
{
    public const string FlatPrefix = "image-",
        LayeredPrefix = "layered1-",
        Exact = "exact1-",
        ConfigName = "config.json",
        RootName = "rootfs";

    private const string ListName = "layers";

    public static bool IsLayered(string folder) =>
        Path.GetFileName(folder).StartsWith(LayeredPrefix, StringComparison.Ordinal);

    /// <summary>The ids of its shared layers, lowest first. Any other artifact has none.</summary>
    public static string[] LayersOf(string folder) =>
        IsLayered(folder) ? File.ReadAllLines(Path.Join(folder, ListName)) : [];

    /// <summary>Fills an empty <paramref name="folder"/>, flushes it, and renames it to <paramref name="path"/>, whose name chooses the format.</summary>
    /// <param name="config">Verified by the caller.</param>
    /// <param name="receiveLayer">Writes the next layer, which may be compressed.</param>
    public static void Create(string folder, string path, Stream config, LayerStore store, Action<Stream> receiveLayer)
    {
        File.SetUnixFileMode(folder, Modes.Private);
        var (layers, root) = (
            ImageConfig.Read(config).Layers,
            Directory.CreateDirectory(Path.Join(folder, RootName)).FullName
        );
        config.Position = 0;
        using (var copy = File.Create(Path.Join(folder, ConfigName)))
            config.CopyTo(copy);
        var isExact = Path.GetFileName(path).Contains(Exact, StringComparison.Ordinal);
        if (IsLayered(path))
        {
            File.WriteAllLines(Path.Join(folder, ListName), LayerStore.ChainOf(layers, isExact));
            store.Add(layers, isExact, receiveLayer, Publish);
            return;
        }
        var stack = new LayerStack(new RootedTree(root), isExact: isExact);
        foreach (var expected in layers)
        {
            using var tar = new LayerFile(folder);
            LayerContent.Receive(folder, expected, stack.Totals, receiveLayer, tar);
            tar.DemandRoom(tar.Length);
            stack.Apply(tar);
        }
        Publish(stack.Totals);

        void Publish(LayerTotals totals)
        {
            totals.Write(folder);
            Libc.Flush(folder, wholeFileSystem: true);
            Directory.Move(folder, path);
            Libc.Flush(Path.GetDirectoryName(path)!);
        }
    }
}
