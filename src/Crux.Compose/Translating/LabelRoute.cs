using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>One route that a proxy's labels ask for.</summary>
/// <param name="Address">As a <c>route</c> line has it.</param>
/// <param name="Port">Null if the labels name none.</param>
internal sealed record LabelRoute(Node At, string Address, int? Port)
{
    /// <summary>The lines of its block.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];

    /// <summary>Whether its address is such as <c>tcp 1883</c>.</summary>
    public bool IsTcp { get; init; }

    /// <summary>Null unless it redirects.</summary>
    public string? Redirect { get; init; }

    /// <summary>Whether browsers must not remember the redirect.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>That of its HTTP router in Traefik; null for other routes.</summary>
    public long? Priority { get; init; }

    /// <summary>Whether its router also takes longer names, as <c>/admin</c> takes <c>/admin2</c>.</summary>
    public bool IsCharacterPrefix { get; init; }

    /// <summary>Whether the proxy does not serve it. It only declares its port then.</summary>
    public bool IsHidden { get; init; }

    public bool HasGuards => Options.Any(line => line.Split(' ')[0] is "allow" or "password" or "ask" or "limit");
}
