namespace Crux.Scheduling.Load;

/// <summary>What one gateway has of a service that has had a request since its last report.</summary>
/// <param name="Target">As in <c>scale by requests</c>; 0 for a service that only sleeps.</param>
/// <param name="Open">Its requests and connections now.</param>
public readonly record struct RequestSample(string Service, int Target, int Open)
{
    /// <summary>Whether one of them has no answer yet.</summary>
    public bool IsAwaited { get; init; }

    /// <summary>Whether it has answered one well since the last report.</summary>
    public bool HasAnswered { get; init; }

    /// <summary>Whether one has found no instance.</summary>
    public bool LacksInstance { get; init; }
}
