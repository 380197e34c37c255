namespace Crux.Operations.Files;

/// <summary>How many instances of an api stay published.</summary>
/// <param name="Count">A number, "all" or "default"; null changes nothing.</param>
/// <param name="Api">Empty for the default of all apis.</param>
public sealed record RetentionChange(string? Count, string Api);
