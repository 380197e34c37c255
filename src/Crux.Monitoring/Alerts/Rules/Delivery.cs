namespace Crux.Monitoring.Alerts.Rules;

/// <summary>How an attempt to send a message has ended.</summary>
/// <param name="Failure">Null if the receiver has taken it. It never has a part of the URL.</param>
/// <param name="RetryAfter">How long the receiver has asked to wait.</param>
public sealed record Delivery(string? Failure, TimeSpan RetryAfter = default)
{
    public static Delivery Done { get; } = new(Failure: null);
}
