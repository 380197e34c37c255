namespace Crux.Operations.Files;

/// <summary>An image that an index names.</summary>
/// <param name="Id">The digest of its configuration, or of its manifest if that is absent.</param>
/// <param name="Tag">The name of the entry in <c>index.json</c> that leads to it; empty if that has none.</param>
/// <param name="Files">Null if the archive lacks any of them.</param>
internal sealed record IndexedImage(
    string Id,
    string Tag,
    ImagePlatform Platform,
    (string Config, List<string> Layers)? Files
)
{
    /// <summary>Why <see cref="Files"/> is null.</summary>
    public string Absence { get; init; } = "";
}
