using Crux.Monitoring.Alerts;

namespace Crux.Operations.Alerts;

/// <summary>A receiver of alerts, without its URL.</summary>
/// <param name="Failure">Why the last attempt has failed; null if it has not.</param>
[AnswerOf("alert add", "alert test", "alert mute", "alert rm")]
public sealed record ReceiverJson(
    string Name,
    string Type,
    string? Horde,
    List<string> Lists,
    List<string> Kinds,
    string? MutedUntil,
    string? LastDelivered,
    string? Failure
)
{
    public static string NameOf(ReceiverType type) => type.ToString().ToLowerInvariant();

    public static ReceiverJson Of(Receiver it, ReceiverLog? log = null) =>
        new(
            it.Name,
            NameOf(it.Type),
            ProblemJson.OrNull(it.Filter?.Horde ?? ""),
            [.. it.Filter?.Lists ?? []],
            [.. it.Filter?.Kinds ?? []],
            it.MutedUntilUnixMs > DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() ? Words.At(it.MutedUntilUnixMs) : null,
            log?.DeliveredUnixMs > 0 ? Words.At(log.DeliveredUnixMs) : null,
            ProblemJson.OrNull(log?.Failure ?? "")
        );
}
