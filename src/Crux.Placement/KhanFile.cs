using System.Diagnostics.CodeAnalysis;
using Crux.Khan;

namespace Crux.Placement;

/// <summary>Reads the text of a list from a file.</summary>
public static class KhanFile
{
    /// <summary>Reads no more than a list may have, so that a huge file or an endless pipe is refused quickly.</summary>
    public static bool TryRead(
        string path,
        [NotNullWhen(true)] out string? text,
        [NotNullWhen(false)] out string? problem,
        string kind = "list"
    )
    {
        text = null;
        var advice = kind == "list" ? " Name a list, such as shop.khan." : "";
        try
        {
            using var file = File.OpenRead(path);
            var bytes = new byte[KhanText.MaxBytes + 1];
            var length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            problem = KhanText.TryDecode(bytes.AsSpan(0, length), out text, out var reason)
                ? null
                : $"{path} can't be read as a {kind}: {reason}";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            problem =
                Directory.Exists(path) ? $"{path} is a directory.{advice}"
                : File.Exists(path) ? $"{path} can't be read: {failure.Message}"
                : $"There is no file '{path}'.{advice}";
        }
        return problem is null && text is not null;
    }
}
