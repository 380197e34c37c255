namespace Crux.Scheduling.Load;

/// <summary>The sum of what the nodes have measured of one service. See <see cref="CpuLoad"/> for warm and cold.</summary>
internal readonly record struct ServiceLoad
{
    public long WarmMillis { get; init; }

    public long Warm { get; init; }

    public long ColdMillis { get; init; }

    public long Cold { get; init; }

    /// <summary>When a node last reported its CPU.</summary>
    public Instant CpuAt { get; init; }

    /// <summary>In thousandths, so that sums stay exact.</summary>
    public long OpenMillis { get; init; }

    /// <summary>The ingress nodes that have a request for it, or have just had one.</summary>
    public int ActiveNodes { get; init; }

    public double Requests => OpenMillis / 1_000.0;

    /// <summary>A cold instance may use its CPU to warm up, so it counts for no more than the warm ones do on average.</summary>
    public double CpuMillis => Warm == 0 ? 0 : WarmMillis + Math.Min(ColdMillis, (double)WarmMillis * Cold / Warm);
}
