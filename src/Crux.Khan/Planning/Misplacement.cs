namespace Crux.Khan.Planning;

/// <summary>An instance that exists, for which the plan has no place, and which no fixed count has given up.</summary>
/// <param name="Reason">The rule that stands against it.</param>
public sealed record Misplacement(Slot Slot, MisplacementKind Kind, string Reason);
