namespace Crux.Operations.Hordes;

/// <summary>Whose role in a horde ends.</summary>
/// <param name="TakesOver">Whether the command's own key signs that operator's lists again.</param>
public sealed record GrantRemoval(GrantHolder Holder, bool TakesOver);
