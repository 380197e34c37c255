namespace Crux.Bench.Compose;

/// <summary>What the shop's customers saw of one change.</summary>
/// <param name="Milliseconds">Until its command returned.</param>
/// <param name="OutageMilliseconds">From the first order that failed to the last.</param>
internal sealed record ShopChange(double Milliseconds, int Orders, int Failed, double OutageMilliseconds);
