namespace Crux.Khan.Model;

/// <summary>A block's <c>update</c>, <c>deadline</c>, <c>watch</c> and <c>follow</c>. Waves count from 0.</summary>
public sealed record UpdatePolicy
{
    /// <summary>That of a block without <c>deadline</c>.</summary>
    public static readonly TimeSpan DefaultDeadline = TimeSpan.FromMinutes(3);

    /// <summary>The step of a service that names none, or only a canary.</summary>
    public static UpdateStep Quarter { get; } = new(25, IsPercent: true);

    /// <summary>Never empty. The last step repeats, and is no canary.</summary>
    public IReadOnlyList<UpdateStep> Steps { get; init; } = [Quarter];

    /// <summary>A rollout that makes no progress for this long is reverted.</summary>
    public TimeSpan Deadline { get; init; } = DefaultDeadline;

    /// <summary>How long all new instances must serve without a crash before an update is done.</summary>
    public TimeSpan Watch { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether a newer published instance rolls out by itself.</summary>
    public bool Follows { get; init; }

    /// <summary>The step that governs a wave.</summary>
    public UpdateStep StepOf(int wave) => Steps[Math.Clamp(wave, 0, Steps.Count - 1)];

    /// <summary>How many instances run the new version after so many waves. Each wave adds at least one.</summary>
    public int UpdatedAfter(int waves, int instances)
    {
        var listed = Steps.Take(waves).Aggregate(0, (before, step) => Math.Max(before + 1, step.SizeOf(instances)));
        return (int)Math.Min(instances, listed + (Math.Max(0L, waves - Steps.Count) * Steps[^1].SizeOf(instances)));
    }
}
