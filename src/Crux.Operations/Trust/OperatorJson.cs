namespace Crux.Operations.Trust;

/// <summary>Somebody who may give orders.</summary>
public sealed record OperatorJson(string Name, string Role, string Key);
