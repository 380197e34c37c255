namespace Crux.Overlay;

/// <summary>One decision of the coordinator.</summary>
/// <param name="Write">The record to store, if it changes.</param>
/// <param name="Restart">The id of the node to tell to restart, after the record is stored.</param>
/// <param name="Obstacle">Why nothing can be done, if the operator should know.</param>
internal sealed record CoordinatorStep(OverlayRollout? Write = null, string? Restart = null, string Obstacle = "");
