namespace Crux.Overlay;

/// <summary>What the overlay system needs from the process around its node.</summary>
/// <param name="Build">The running build, as <see cref="OverlayRules.BuildOf"/> gives it.</param>
/// <param name="IsHealthy">Whether all start-up steps are done and the flock's loop runs.</param>
/// <param name="HandOver">Asks the process to stop the node and start the build that the stored state names.</param>
public sealed record OverlayHost(string Build, Func<bool> IsHealthy, Action HandOver);
