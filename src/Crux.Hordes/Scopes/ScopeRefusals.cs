namespace Crux.Hordes.Scopes;

/// <summary>The refusals that <c>crux</c> recognizes by their text.</summary>
public static class ScopeRefusals
{
    /// <summary>A horde's key has named no horde. Only the caller knows whether its command can name one.</summary>
    public const string NoHorde = $"This key belongs to a horde. Name it with --horde or {HordeNames.Variable}.";
}
