namespace Crux.Overlay;

/// <summary>The transitions of a node's <see cref="OverlayState"/>. Each returns a copy.</summary>
public static class OverlayStates
{
    /// <summary>The order whose build the node should run; null for the image.</summary>
    public static OverlayOrder? Wanted(this OverlayState state) =>
        state.Trial ?? (state.Current is { Instance.Length: > 0 } current ? current : null);

    /// <summary>Gives up the wanted build for the one before it.</summary>
    /// <param name="why">What the build did, such as "exited with code 1".</param>
    public static OverlayState GoBack(this OverlayState state, string why, string lastOutput)
    {
        var failed = state.Wanted()
            ?? throw new InvalidOperationException("There is no build before the installed one.");
        var next = state.Trial is null
            ? new OverlayState(state) { Current = state.Previous, Previous = null }
            : new OverlayState(state) { Trial = null, TrialStarts = 0 };
        // The newest order's failure stays, because it keeps that order from being tried again.
        if (failed.Sequence >= (state.Failure?.Sequence ?? 0))
        {
            var reason =
                $"It went back to {OverlayRules.NameOf(next.Current)}, because {OverlayRules.NameOf(failed)} {why}.";
            next.Failure = new BuildFailure
            {
                Sequence = failed.Sequence,
                Reason = reason,
                LastOutput = lastOutput,
            };
        }
        return next;
    }

    /// <summary>Makes the build on trial the current one.</summary>
    public static OverlayState Confirm(this OverlayState state) =>
        new(state)
        {
            Previous = state.Current,
            Current = state.Trial,
            Trial = null,
            TrialStarts = 0,
            Failure = null,
        };
}
