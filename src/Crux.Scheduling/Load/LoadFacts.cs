using Crux.Khan.Model;

namespace Crux.Scheduling.Load;

/// <summary>What <see cref="Scaler"/> knows of one service at one moment.</summary>
/// <param name="Serving">Its indexes that serve and don't keep crashing.</param>
internal readonly record struct LoadFacts(Service Statement, ServiceLoad Load, int Serving)
{
    /// <summary>Its instances that no node can take.</summary>
    public int Unplaced { get; init; }

    /// <summary>Whether every ingress node is connected and counts requests.</summary>
    public bool HasAllRequests { get; init; }

    public bool IsHeld { get; init; }

    public bool IsRollingOut { get; init; }
}
