namespace Crux.Linux;

/// <summary>How often the kernel has enforced the limits of an instance.</summary>
/// <param name="RefusedForks">New processes and threads that the limit on their number has refused.</param>
/// <param name="ThrottledMicroseconds">How long its threads have waited for the CPU limit.</param>
public readonly record struct KernelCounts(long OomKills, long RefusedForks, long ThrottledMicroseconds)
{
    public KernelCounts Plus(KernelCounts other) =>
        new(
            OomKills + other.OomKills,
            RefusedForks + other.RefusedForks,
            ThrottledMicroseconds + other.ThrottledMicroseconds
        );

    public KernelCounts AtLeast(KernelCounts other) =>
        new(
            Math.Max(OomKills, other.OomKills),
            Math.Max(RefusedForks, other.RefusedForks),
            Math.Max(ThrottledMicroseconds, other.ThrottledMicroseconds)
        );
}
