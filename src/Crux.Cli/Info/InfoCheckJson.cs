namespace Crux.Cli.Info;

/// <summary>The answer of <c>crux info check</c>.</summary>
internal sealed record InfoCheckJson(IReadOnlyList<InfoCheckJson.LogCheck> Keepers)
{
    internal sealed record LogCheck(string Name, string State, string? Damage);
}
