namespace Crux.Operations.Flock;

/// <summary>The question of <c>crux node safe-to-stop</c>.</summary>
/// <param name="AllowsStop">Services that no other node can take may be down meanwhile.</param>
public sealed record SafeToStopRequest(string Node, bool AllowsStop);
