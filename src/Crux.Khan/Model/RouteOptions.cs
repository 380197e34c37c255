namespace Crux.Khan.Model;

/// <summary>The block of a <c>route</c> line. Zero, null and empty mean that it says nothing.</summary>
public sealed record RouteOptions
{
    public static readonly RouteOptions None = new();

    /// <summary>A URL with its scheme. Its path, if it has one, takes the place of the route's.</summary>
    public string Redirect { get; init; } = "";

    /// <summary>Whether browsers must not remember the redirect.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>Whether its guards also cover longer names, as <c>/admin</c> covers <c>/admin2</c>.</summary>
    public bool GuardsPrefix { get; init; }

    /// <summary>Whether the service gets the path without the route's.</summary>
    public bool Strips { get; init; }

    /// <summary>An empty value removes the header.</summary>
    public IReadOnlyList<(string Name, string Value, bool IsOfRequest)> Headers { get; init; } = [];

    /// <summary>The ranges that clients must be in, such as <c>10.0.0.0/8</c>.</summary>
    public IReadOnlyList<string> Allowed { get; init; } = [];

    /// <summary>What follows <c>secret.</c> in the name of the secret that has the lines of an htpasswd file.</summary>
    public string PasswordSecret { get; init; } = "";

    public AskLine? Ask { get; init; }

    /// <summary>For each client.</summary>
    public (double PerSecond, int Burst)? Limit { get; init; }

    /// <summary>The name of the cookie that keeps a client with its instance.</summary>
    public string StickyCookie { get; init; } = "";

    public bool Compresses { get; init; }

    public long MaxBodyBytes { get; init; }

    /// <summary>The version of the PROXY protocol that the service of a TCP route gets.</summary>
    public int ProxyVersion { get; init; }

    /// <summary>Whether it keeps any client out.</summary>
    public bool HasGuards => Allowed.Count > 0 || PasswordSecret.Length > 0 || Ask is not null || Limit is not null;
}
