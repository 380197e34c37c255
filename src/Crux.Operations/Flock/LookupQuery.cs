namespace Crux.Operations.Flock;

/// <summary>Which instances are looked for.</summary>
/// <param name="Explains">Whether to list also those that are left out, with the reason.</param>
public sealed record LookupQuery(string Selector, bool Explains);
