using Crux.Overlay;

namespace Crux.Operations.Overlay;

/// <summary>One update in the history of fulcrum.</summary>
public sealed record FulcrumPastUpdateJson(
    DateTimeOffset OrderedAt,
    string To,
    string Checksum,
    string State,
    string Reason
)
{
    public static FulcrumPastUpdateJson Of(PastOverlay past) =>
        new(
            DateTimeOffset.FromUnixTimeMilliseconds(
                Math.Clamp(past.Order?.SignedUnixMs ?? 0, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            ),
            OverlayText.InstanceOf(past.Order),
            past.Order?.Checksum ?? "",
            OverlayText.WordFor(past.Phase),
            past.Reason
        );
}
