namespace Crux.Monitoring.Alerts.Rules;

/// <summary>What one receiver is told at once.</summary>
/// <param name="Raised">The alerts that are new to it, or have become critical.</param>
/// <param name="Ended">Also those that came and went while it could not be told.</param>
/// <param name="Open">All that pass its filter and have neither ended nor healed.</param>
public sealed record AlertMessage(
    Receiver Receiver,
    IReadOnlyList<Alert> Raised,
    IReadOnlyList<Alert> Ended,
    IReadOnlyList<Alert> Open
)
{
    public bool HasNews => Raised.Count + Ended.Count > 0;

    public bool IsCritical => Raised.Any(it => it.Problem.Critical);

    public bool IsUrgent => IsCritical || Raised.Any(it => it.Problem.Kind == AlertKinds.NodeLost);

    /// <summary>The message of <c>crux alert test</c>.</summary>
    public static AlertMessage OfTest(Receiver receiver, long unixMs)
    {
        var test = new Alert
        {
            SinceUnixMs = unixMs,
            Problem = new()
            {
                Key = AlertKinds.KeyOf(AlertKinds.Test, receiver.Name),
                Kind = AlertKinds.Test,
                Subject = receiver.Name,
                Text = $"This is a test of the receiver {receiver.Name}.",
            },
        };
        return new(receiver, [test], [], [test]);
    }
}
