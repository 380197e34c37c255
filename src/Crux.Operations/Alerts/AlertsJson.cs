namespace Crux.Operations.Alerts;

/// <param name="Alerts">The open ones, and then those that have ended in the last day.</param>
[AnswerOf("alert ls")]
public sealed record AlertsJson(List<ReceiverJson> Receivers, List<AlertJson> Alerts, int FurtherAlerts);
