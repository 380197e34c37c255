namespace Crux.Operations.Lists;

/// <summary>The lists that were to be formatted.</summary>
/// <param name="Changed">The paths of those that were not in the standard form; null if a list has errors.</param>
public sealed record KhanFormatting(List<ListFile> Files, List<string>? Changed);
