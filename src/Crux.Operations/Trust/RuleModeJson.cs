namespace Crux.Operations.Trust;

/// <summary>The mode of a service.</summary>
public sealed record RuleModeJson(string Target, string Mode);
