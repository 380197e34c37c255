using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Unpacks a layer as a lower directory for overlayfs.</summary>
/// <remarks>
/// It writes through an overlay of the layers below, so the kernel makes the whiteouts and opaque directories.
/// Links into lower layers then mean the same as in an image that is unpacked into one directory.
/// </remarks>
internal static class LayerBuilder
{
    /// <summary>The directory in a layer's folder that holds its files.</summary>
    public const string TreeName = "upper";

    /// <summary>Creates <paramref name="folder"/>, and does not flush it.</summary>
    /// <param name="below">The folders of the lower layers, lowest first.</param>
    /// <param name="apply">Changes the merged tree.</param>
    public static T Build<T>(string folder, IReadOnlyList<string> below, Func<RootedTree, T> apply)
    {
        var tree = Directory.CreateDirectory(Path.Join(folder, TreeName)).FullName;
        if (below.Count == 0)
            return apply(new(tree));
        string[] temporary = [Path.Join(folder, "work"), Path.Join(folder, "merged")];
        Array.ForEach(temporary, path => Directory.CreateDirectory(path));
        var result = OverlayMount.With(below.Select(TreeOf), folder, temporary[1], () => apply(new(temporary[1])));
        Array.ForEach(temporary, Trash.Delete);
        return result;
    }

    public static string TreeOf(string folder) => Path.Join(folder, TreeName);

    /// <summary>Tries whether layers can hide what lies below them here. That needs extended attributes and device files.</summary>
    /// <param name="scratch">An empty directory.</param>
    public static bool WorksIn(string scratch)
    {
        string[] layers = [Path.Join(scratch, "0"), Path.Join(scratch, "1")];
        try
        {
            Build(layers[0], [], tree => new DirectoryInfo(tree.Root)).CreateSubdirectory("replaced/old");
            File.WriteAllBytes(Path.Join(TreeOf(layers[0]), "removed"), []);
            Build(layers[1], layers[..1], tree =>
            {
                Array.ForEach(Directory.GetFileSystemEntries(tree.Root), RootedTree.Remove);
                return Directory.CreateDirectory(Path.Join(tree.Root, "replaced"));
            });
            var view = Directory.CreateDirectory(Path.Join(scratch, "view")).FullName;
            return OverlayMount.With(layers.Select(TreeOf), null, view, () =>
                    Directory.GetFileSystemEntries(view, "*", SearchOption.AllDirectories)
                )
                    is [var only]
                && Path.GetFileName(only) == "replaced";
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
