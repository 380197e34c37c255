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

    /// <summary>That of its router; null for the default.</summary>
    public int? Priority { get; init; }

    public bool HasGuards => Options.Any(line => line.Split(' ')[0] is "allow" or "password" or "ask" or "limit");
}
