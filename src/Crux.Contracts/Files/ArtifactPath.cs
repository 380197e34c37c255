using System.Text;

namespace Crux.Contracts.Files;

/// <summary>The paths that an artifact may hold.</summary>
public static class ArtifactPath
{
    public const int MaxPathBytes = 1024;
    private const int MaxNameBytes = 255;

    /// <summary>An entry's path without <c>./</c> and repeated or final slashes.</summary>
    public static string Normalize(string name)
    {
        if (Encoding.UTF8.GetByteCount(name) > MaxPathBytes)
            throw new InvalidDataException(
                $"The path '{name[..60]}...' is longer than {MaxPathBytes} bytes. Shorten it."
            );
        var parts = name.Split('/').Where(part => part is not ("" or ".")).ToList();
        if (name.StartsWith('/') || parts.Contains(".."))
            throw new InvalidDataException(
                $"The path '{name}' leads outside the artifact. Use relative paths without '..'."
            );
        if (
            name.Contains('\0', StringComparison.Ordinal)
            || parts.Exists(part => Encoding.UTF8.GetByteCount(part) > MaxNameBytes)
        )
            throw new InvalidDataException($"The path '{name}' has a part that is not a valid file name. Rename it.");
        return string.Join('/', parts);
    }
}
