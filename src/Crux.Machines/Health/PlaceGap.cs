using System.Globalization;

namespace Crux.Machines.Health;

/// <summary>Instances that should serve at one place, and don't.</summary>
/// <remarks>A history holds it as a point whose id has the count, so it is replicated and stored like any other point.</remarks>
public sealed record PlaceGap(HealthSubject Subject, string NodeName, int Count, string Reason)
{
    private const string Prefix = "proctor:missing:";

    internal string PointId => Prefix + Count.ToString(CultureInfo.InvariantCulture);

    /// <summary>A gap that belongs to no node. Its node id is zero.</summary>
    public static PlaceGap Nowhere(InstanceName instance, int count, string reason) =>
        new(new(instance, default), "(no node)", count, reason);

    /// <summary>How many instances a point stands for; 0 if it is that of a process.</summary>
    internal static int CountOf(string pointId) =>
        pointId.StartsWith(Prefix, StringComparison.Ordinal)
        && int.TryParse(pointId.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? count
            : 0;
}
