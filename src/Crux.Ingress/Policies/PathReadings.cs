using System.Buffers;

namespace Crux.Ingress.Policies;

/// <summary>The paths for which some server would take a request's path. It does no IO.</summary>
internal static class PathReadings
{
    /// <summary>A proxy and a framework behind the ingress may each decode once more.</summary>
    private const int MaxDecodings = 3;

    private static readonly SearchValues<char> Unmistakable = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyz0123456789/-_"
    );

    /// <summary>Whether it is its own and only reading.</summary>
    public static bool IsPlain(string path) =>
        !path.AsSpan().ContainsAnyExcept(Unmistakable) && !path.Contains("//", StringComparison.Ordinal);

    /// <summary>The spelling in which paths are compared without regard to case.</summary>
    public static string Fold(string path) =>
        // The invariant culture keeps the Turkish i's and the long s apart from ASCII, and other programs don't.
        path.Replace('ı', 'i').Replace('İ', 'i').Replace('ſ', 's').Replace('\u212A', 'k').ToLowerInvariant();

    /// <summary>Each is folded, and has no empty segment.</summary>
    /// <param name="path">As the client wrote it, without the query.</param>
    public static HashSet<string> Of(string path)
    {
        HashSet<string> readings = [];
        for (var times = 0; times < MaxDecodings; times++)
        {
            var decoded = Uri.UnescapeDataString(path);
            readings.Add(Resolve(decoded));
            // C ends a string at NUL, and a server that parses a decoded path again ends it at the others.
            if (decoded.AsSpan().IndexOfAny('\0', '?', '#') is >= 0 and var end)
                readings.Add(Resolve(decoded[..end]));
            if (decoded == path)
                break;
            path = decoded;
        }
        return readings;
    }

    /// <summary>Rails and others take <c>/admin.json</c> for <c>/admin</c>. Null if the last segment has no dot.</summary>
    public static string? WithoutSuffix(string reading) =>
        reading.LastIndexOf('.') is var dot && dot > reading.LastIndexOf('/') + 1 ? reading[..dot] : null;

    private static string Resolve(string decoded)
    {
        List<string> kept = [];
        foreach (var written in Fold(decoded).Split('/', '\\'))
        {
            var segment = string.Concat(written.Split(';')[0].Where(c => !char.IsControl(c))).Trim();
            if (segment == ".." && kept.Count > 0)
                kept.RemoveAt(kept.Count - 1);
            // Windows ignores the dots and spaces at the end of a name.
            else if (segment.TrimEnd('.', ' ') is { Length: > 0 } name)
                kept.Add(name);
        }
        return $"/{string.Join('/', kept)}";
    }
}
