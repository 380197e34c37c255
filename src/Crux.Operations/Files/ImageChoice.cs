using Crux.Launcher.Containers;

namespace Crux.Operations.Files;

/// <summary>Chooses among the images of an archive or a layout. It does no IO.</summary>
internal static class ImageChoice
{
    public const string SaveOne = "Save only one image, with its tag.";

    /// <param name="asked">The architecture that the operator has named.</param>
    /// <param name="own">This machine's, which decides among several.</param>
    /// <exception cref="InvalidDataException">No image fits, or several do.</exception>
    public static (string Config, List<string> Layers) Choose(
        IReadOnlyList<IndexedImage> images,
        string? asked,
        string own
    )
    {
        var present = images.Where(it => it is { Files: not null, Platform.System: "linux" }).ToList();
        var onlyArch = present.Select(ArchOf).Distinct().ToList() is [var only] ? only : null;
        // Another tag's image is not taken in place of one whose files are missing.
        var isOneTag = images.All(it => present.Exists(other => other.Tag == it.Tag));
        var wanted = ImageConfig.ArchOf(asked ?? (isOneTag ? onlyArch : null) ?? own);
        var named = images
            .Where(it => it.Platform.System is "linux" or "" && (ArchOf(it) == wanted || ArchOf(it) == ""))
            .ToList();
        var fitting = named
            .Where(present.Contains)
            .DistinctBy(it => it.Id)
            .OrderBy(it => it.Platform.Level, StringComparer.Ordinal)
            .ToList();
        if (fitting is not [var first, ..])
            throw new InvalidDataException(DescribeLack(images, named.FirstOrDefault(), wanted));
        // The variants of one tag are one image, and the lowest runs on the most processors.
        var ownTags = named.Where(it => it.Id == first.Id).Select(it => it.Tag).ToHashSet();
        var rivals = named
            .Where(it =>
                !ownTags.Contains(it.Tag) || (it.Files is not null && it.Platform.Level == first.Platform.Level)
            )
            .DistinctBy(it => it.Id)
            .Where(it => it.Id != first.Id)
            .ToList();
        if (rivals.Count == 0)
            return first.Files!.Value;
        var tags = List(rivals.Prepend(first).Select(it => it.Tag));
        throw new InvalidDataException(
            $"It holds {rivals.Count + 1} images{(tags.Length > 0 ? $": {tags}" : "")}. {SaveOne}"
        );
    }

    private static string ArchOf(IndexedImage image) => ImageConfig.ArchOf(image.Platform.Architecture);

    private static string List(IEnumerable<string> names) =>
        string.Join(", ", names.Where(name => name.Length > 0).Distinct());

    private static string DescribeLack(IReadOnlyList<IndexedImage> images, IndexedImage? incomplete, string wanted)
    {
        var platforms = List(images.Where(it => it.Files is not null).Select(it => $"{it.Platform}"));
        var there = platforms.Length > 0 ? $"It holds {platforms}." : "It holds no complete image.";
        if (incomplete is null)
            return $"It has no image for Linux on {wanted}. {there}";
        var pull =
            incomplete.Platform.Architecture.Length > 0
                ? $"Run 'docker pull --platform {incomplete.Platform}'"
                : "Build or fetch it";
        return $"It names an image for {wanted}, but {incomplete.Absence}. {there} {pull}, and save it again.";
    }
}
