using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Crux.Plumbing;

namespace Crux.Operations.Registries;

/// <summary>What <c>skopeo login</c> or <c>docker login</c> has stored for a registry. It is no record, so that nothing prints it.</summary>
internal sealed class RegistryLogin
{
    /// <summary>The user and the password, encoded for the scheme Basic.</summary>
    public string? Basic { get; private init; }

    /// <summary>An OAuth 2 refresh token, which replaces the password.</summary>
    public string? IdentityToken { get; private init; }

    /// <summary>Null if this user has none for the image.</summary>
    public static async Task<RegistryLogin?> FindAsync(ImageReference image, CancellationToken cancellationToken)
    {
        foreach (var path in ContainerFiles.Logins)
        {
            var file = JsonNode.Parse(await File.ReadAllTextAsync(path, cancellationToken));
            var login = (string?)file?["credHelpers"]?[image.Host] is { } helper
                ? await AskAsync(helper, image.Host, cancellationToken)
                : FindEntry(file?["auths"]?.AsObject() ?? [], image);
            if (login is not null)
                return login;
        }
        return null;
    }

    // A key is a registry, or a namespace in it. The longest that fits counts.
    private static RegistryLogin? FindEntry(JsonObject entries, ImageReference image) =>
        entries
            .Select(entry => (Scope: ScopeOf(entry.Key), entry.Value))
            .Where(entry => $"{image.Repository}/".StartsWith($"{entry.Scope}/", StringComparison.Ordinal))
            .OrderByDescending(entry => entry.Scope.Length)
            .Select(entry => new RegistryLogin
            {
                Basic = TextOf(entry.Value, "auth"),
                IdentityToken = TextOf(entry.Value, "identitytoken"),
            })
            .FirstOrDefault(login => (login.Basic ?? login.IdentityToken) is not null);

    // Docker writes some keys as URLs, such as https://index.docker.io/v1/.
    private static string ScopeOf(string key)
    {
        var scope = key.Split("://") is [_, var address] ? address.Split('/')[0] : key;
        return scope is "index.docker.io" or "registry-1.docker.io" ? ImageReference.DockerHub : scope;
    }

    private static string? TextOf(JsonNode? entry, string key) =>
        (string?)entry?[key] is { Length: > 0 } text ? text : null;

    private static async Task<RegistryLogin?> AskAsync(string helper, string host, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo($"docker-credential-{helper}", ["get"]);
        var result = await ChildProcess.RunAsync(start, host, cancellationToken);
        if (result.ExitCode != 0)
            return null;
        var answer = JsonNode.Parse(result.OutputBytes);
        var user = TextOf(answer, "Username");
        var secret = TextOf(answer, "Secret");
        return user == "<token>"
            ? new() { IdentityToken = secret }
            : new() { Basic = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{secret}")) };
    }
}
