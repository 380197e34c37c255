using Crux.Intent.Lists;
using Crux.Khan.Planning;

namespace Crux.Scheduling.Changes;

/// <summary>What it would do if a version of a service took the place of the present one.</summary>
/// <param name="Stop">What it would stop without a replacement and without a plain request; null if nothing.</param>
/// <param name="Shortage">Why too few of a new program's instances would have a node; null if enough would.</param>
/// <param name="Problem">Why no node may start it; null if they may.</param>
internal sealed record ChangeVerdict(
    ListedService Service,
    ServicePlan Plan,
    UnreplacedStop? Stop,
    string? Shortage,
    string? Problem
)
{
    /// <summary>Whether it asks for fewer instances than the present version, or leaves one without a place.</summary>
    public bool Shrinks { get; init; }

    /// <summary>Whether it moves an exclusive instance.</summary>
    public bool Interrupts { get; init; }

    /// <summary>Why the change is refused, with what to do and no full stop; null if it is not.</summary>
    /// <param name="allowsStop">Whether the operator has given <c>--allow-stop</c>.</param>
    public string? FindRefusal(bool allowsStop) =>
        Problem
        ?? (
            allowsStop ? null
            : Stop is null ? Shortage
            : StopText.Refusal([Stop]).TrimEnd('.')
        );
}
