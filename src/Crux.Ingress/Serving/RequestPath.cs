using System.Buffers;

namespace Crux.Ingress.Serving;

/// <summary>The path of a request as routes see it, and as the service gets it. It does no IO.</summary>
/// <param name="Target">What the service gets: the client's path and query as written, less the segments "." and "..".</param>
/// <param name="Judged">The same path, decoded except for <c>%2F</c>.</param>
internal readonly record struct RequestPath(string Target, string Judged)
{
    /// <summary>Some servers take each for a slash, or for the start of a segment's parameters.</summary>
    private static readonly SearchValues<char> Unusual = SearchValues.Create("%\\;");

    /// <summary>Null if the request is malformed, or its path leads above the root.</summary>
    /// <param name="target">From the request line.</param>
    public static RequestPath? Read(string target)
    {
        if (target is not ['/', ..])
        {
            var scheme = target.IndexOf("://", StringComparison.Ordinal);
            // 'OPTIONS *' and CONNECT have no path.
            if (scheme < 0)
                return new("", "");
            target = WithoutAuthority(target[(scheme + "://".Length)..]);
        }

        var queryStart = target.IndexOf('?', StringComparison.Ordinal);
        var path = queryStart < 0 ? target : target[..queryStart];
        // Parsers of URLs cut a path at '#', and drop tabs from it.
        if (path.Contains('#', StringComparison.Ordinal) || path.AsSpan().ContainsAnyInRange('\0', ' '))
            return null;
        if (!path.Contains('%', StringComparison.Ordinal) && !path.Contains("/.", StringComparison.Ordinal))
            return new(target, path);
        if (RemoveDotSegments(path) is not { } segments)
            return null;
        var decoded = segments.Select(segment =>
            Uri.UnescapeDataString(segment).Replace("/", "%2F", StringComparison.Ordinal)
        );
        return new($"/{string.Join('/', segments)}{target[path.Length..]}", $"/{string.Join('/', decoded)}");
    }

    /// <summary>Whether a server could read it as a path that has another route, or none.</summary>
    /// <param name="routeOf">Finds the route of a decoded path.</param>
    public bool IsAmbiguous(Func<string, object?> routeOf)
    {
        var path = Target.Split('?', 2)[0];
        if (!path.AsSpan().ContainsAny(Unusual) && !path.Contains("//", StringComparison.Ordinal))
            return false;
        // Servers that know parameters remove them before they decode, or after.
        var decoded = Decode(path);
        string[] readings = [decoded, WithoutParameters(decoded), Decode(WithoutParameters(path))];
        var route = routeOf(Judged);
        foreach (var reading in readings)
        {
            var segments = reading.Split('/', StringSplitOptions.RemoveEmptyEntries);
            // Where a hidden ".." leads depends on which of the other slashes a server sees.
            if (segments.Any(segment => segment is "." or "..") || routeOf($"/{string.Join('/', segments)}") != route)
                return true;
        }

        return false;
    }

    private static string WithoutAuthority(string rest)
    {
        var end = rest.AsSpan().IndexOfAny('/', '?');
        var target = end < 0 ? "" : rest[end..];
        return target is ['/', ..] ? target : $"/{target}";
    }

    // As in RFC 3986, section 5.2.4. The other segments stay as they are written.
    private static List<string>? RemoveDotSegments(string path)
    {
        var kept = new List<string>();
        var endsWithDots = false;
        foreach (var segment in path[1..].Split('/'))
        {
            var decoded = Uri.UnescapeDataString(segment);
            endsWithDots = decoded is "." or "..";
            if (decoded == ".." && kept.Count == 0)
                return null;
            if (decoded == "..")
                kept.RemoveAt(kept.Count - 1);
            else if (decoded != ".")
                kept.Add(segment);
        }

        if (endsWithDots)
            kept.Add("");
        return kept;
    }

    private static string Decode(string path) => Uri.UnescapeDataString(path).Replace('\\', '/');

    private static string WithoutParameters(string path) =>
        string.Join('/', path.Split('/').Select(segment => segment.Split(';')[0]));
}
