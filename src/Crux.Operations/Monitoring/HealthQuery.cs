using Crux.Protos;

namespace Crux.Operations.Monitoring;

/// <summary>Which part of the availability history is wanted.</summary>
/// <param name="Selector">An api or an instance; null for all.</param>
/// <param name="Level">How to group the lines; null for what suits the other values.</param>
/// <param name="Node">Empty for all.</param>
/// <param name="Pieces">How many signs a timeline has.</param>
public sealed record HealthQuery(string? Selector, TimeSpan Since, HealthLevel? Level, string Node, int Pieces);
