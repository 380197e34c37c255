namespace Crux.Operations.Trust;

/// <summary>Which operator loses its role.</summary>
/// <param name="TakesOver">Whether the command's own key signs that operator's lists again.</param>
public sealed record OperatorRemoval(string Name, bool TakesOver);
