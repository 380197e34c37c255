using System.Net;
using System.Text.RegularExpressions;

namespace Crux.Operations.Registries;

/// <summary>The full name of an image in a registry, as Docker reads it: <c>nginx</c> is <c>docker.io/library/nginx:latest</c>.</summary>
/// <param name="Host">With its port.</param>
/// <param name="Version">The digest if the name has one, and otherwise the tag.</param>
public sealed record ImageReference(string Host, string Path, string Version)
{
    public const string DockerHub = "docker.io";

    private static readonly Regex Form = new(
        @"^(?<name>(?:[A-Za-z0-9.-]+(?::[0-9]+)?/)?[a-z0-9][a-z0-9._-]*(?:/[a-z0-9][a-z0-9._-]*)*)(?::(?<tag>\w[\w.-]*))?(?:@(?<digest>[a-z0-9]+:[0-9a-f]+))?\z",
        RegexOptions.ECMAScript
    );

    public string Repository => $"{Host}/{Path}";

    public bool HasDigest => Version.Contains(':', StringComparison.Ordinal);

    public bool IsOnLoopback =>
        Host.Split(':')[0] is var name
        && (name == "localhost" || (IPAddress.TryParse(name, out var address) && IPAddress.IsLoopback(address)));

    /// <summary>Null if the text is no such name.</summary>
    public static ImageReference? Read(string text)
    {
        if (Form.Match(text) is not { Success: true, Groups: var parts })
            return null;
        var name = parts["name"].Value;
        var full = (IsShort(name) ? $"{DockerHub}/{name}" : name).Split('/', 2);
        var host = full[0] == "index.docker.io" ? DockerHub : full[0];
        var path =
            host == DockerHub && !full[1].Contains('/', StringComparison.Ordinal) ? $"library/{full[1]}" : full[1];
        var version = new[] { parts["digest"].Value, parts["tag"].Value, "latest" }.First(it => it.Length > 0);
        return new(host, path, version);
    }

    /// <summary>Whether a name leaves its registry out.</summary>
    public static bool IsShort(string text) =>
        text.Split('/') is not [var first, _, ..] || (first != "localhost" && first.IndexOfAny(['.', ':']) < 0);

    public override string ToString() => $"{Repository}{(HasDigest ? '@' : ':')}{Version}";
}
