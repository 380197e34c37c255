using System.Text.RegularExpressions;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>A <c>redirectregex</c> middleware. It has a counterpart if it sends whole hosts elsewhere, as from www to the bare name.</summary>
internal sealed class TraefikRedirect
{
    /// <summary>The scheme, a pattern of hosts, and all that follows. So the path can't decide whether it matches.</summary>
    private static readonly Regex OfHosts = new(
        @"^\^?(https?\??|\(https?\??\))://(\[\^/\]|[^/])*(\\?/\??\(\.\*\))?\$?\z",
        RegexOptions.NonBacktracking
    );

    private static readonly string[] Samples = ["/", "/a/b.c?d=e"];

    private readonly Node _at;
    private readonly Regex _pattern;
    private readonly string _replacement;

    public TraefikRedirect(Node regex, Node replacement)
    {
        _at = regex;
        _replacement = replacement.AsPlain("replacement");
        var text = regex.AsPlain("regex");
        try
        {
            _pattern = OfHosts.IsMatch(text) ? new(text, RegexOptions.NonBacktracking) : throw Refusal();
        }
        catch (Exception problem) when (problem is ArgumentException or NotSupportedException)
        {
            throw Refusal();
        }
    }

    /// <summary>Where a route's requests go; null if they pass.</summary>
    /// <param name="address">As a <c>route</c> line has it.</param>
    public string? TargetOf(string address)
    {
        var url = address.StartsWith("http://", StringComparison.Ordinal) ? address : $"https://{address}";
        var origin = string.Join('/', url.Split('/').Take(3));
        var targets = Samples.Select(sample => TargetOf(origin, url[origin.Length..] + sample)).Distinct().ToList();
        return targets is [var target] ? target : throw Refusal();
    }

    private string? TargetOf(string origin, string path)
    {
        var result = _pattern.Replace(origin + path, _replacement);
        if (result == origin + path)
            return null;
        var target = result.EndsWith(path, StringComparison.Ordinal) ? result[..^path.Length] : "";
        if (target.Split('/') is not ["http:" or "https:", "", _])
            throw Refusal();
        return target.Replace("https://", "", StringComparison.Ordinal);
    }

    private ComposeException Refusal() =>
        new(
            _at.Place,
            "Traefik middleware",
            "A route redirects a whole host or path, and this pattern may do something else. "
                + "Remove the middleware, and write in 'x-crux': route \"www.shop.example\" redirect \"shop.example\""
        );
}
