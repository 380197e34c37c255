using System.Net;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Crux.Operations.Registries;

/// <summary>Sends the HEAD request for one manifest, and answers the registry's challenge with this user's login.</summary>
internal sealed class ManifestHead(HttpClient http, ImageSource source, string scheme)
{
    /// <summary>A registry converts a manifest whose type is missing here, and the digest would then be another than skopeo's.</summary>
    private const string Types =
        "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, "
        + "application/vnd.docker.distribution.manifest.list.v2+json, application/vnd.docker.distribution.manifest.v2+json";

    private readonly ImageReference _image = source.Reference;

    /// <summary>The answer for the manifest, or that of a token server which gave no token.</summary>
    public async Task<HttpResponseMessage> SendAsync(CancellationToken cancellationToken)
    {
        var first = await HeadAsync(authorization: null, cancellationToken);
        if (
            first.StatusCode != HttpStatusCode.Unauthorized
            || first.Headers.WwwAuthenticate.FirstOrDefault() is not { } challenge
        )
            return first;
        // A login is for this registry, and not for a host to which it redirects.
        var isOwnChallenge = first.RequestMessage?.RequestUri?.Authority == AddressOf().Authority;
        first.Dispose();
        var login = isOwnChallenge ? await RegistryLogin.FindAsync(_image, cancellationToken) : null;
        if (challenge.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase))
            return await HeadAsync(BasicOf(login), cancellationToken);

        using var request = TokenRequestOf(challenge, login);
        var granted = await http.SendAsync(request, cancellationToken);
        if (!granted.IsSuccessStatusCode)
            return granted;
        var grant = JsonNode.Parse(await granted.Content.ReadAsStringAsync(cancellationToken));
        granted.Dispose();
        return await HeadAsync(new("Bearer", (string?)(grant?["token"] ?? grant?["access_token"])), cancellationToken);
    }

    private static AuthenticationHeaderValue? BasicOf(RegistryLogin? login) =>
        login?.Basic is { } basic ? new("Basic", basic) : null;

    private static string ParameterOf(AuthenticationHeaderValue challenge, string name) =>
        Regex.Match(challenge.Parameter ?? "", $"\\b{name}=\"([^\"]*)\"").Groups[1].Value;

    private Uri AddressOf()
    {
        var host = _image.Host == ImageReference.DockerHub ? "registry-1.docker.io" : _image.Host;
        return new($"{scheme}://{host}/v2/{_image.Path}/manifests/{_image.Version}");
    }

    private async Task<HttpResponseMessage> HeadAsync(
        AuthenticationHeaderValue? authorization,
        CancellationToken cancellationToken
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, AddressOf());
        request.Headers.Accept.ParseAdd(Types);
        request.Headers.Authorization = authorization;
        return await http.SendAsync(request, cancellationToken);
    }

    private HttpRequestMessage TokenRequestOf(AuthenticationHeaderValue challenge, RegistryLogin? login)
    {
        var realm = new Uri(ParameterOf(challenge, "realm"));
        // Otherwise the password would travel in the clear.
        if (realm.Scheme != Uri.UriSchemeHttps && !source.IsInsecure)
            throw new InvalidDataException("The registry's token server has no TLS.");
        var fields = new Dictionary<string, string>
        {
            ["service"] = ParameterOf(challenge, "service"),
            ["scope"] = $"repository:{_image.Path}:pull",
        };
        if (login?.IdentityToken is { } token)
        {
            fields["grant_type"] = "refresh_token";
            fields["refresh_token"] = token;
            fields["client_id"] = "crux";
            return new(HttpMethod.Post, realm) { Content = new FormUrlEncodedContent(fields) };
        }
        var query = string.Join('&', fields.Select(field => $"{field.Key}={Uri.EscapeDataString(field.Value)}"));
        var address = $"{realm.AbsoluteUri}{(realm.Query.Length > 0 ? '&' : '?')}{query}";
        return new(HttpMethod.Get, address) { Headers = { Authorization = BasicOf(login) } };
    }
}
