namespace Crux.Contracts.Info;

/// <summary>Writes that happen together, and only if all conditions hold.</summary>
public sealed record InfoTransaction(IReadOnlyList<InfoCondition> Conditions, IReadOnlyList<InfoWrite> Writes);
