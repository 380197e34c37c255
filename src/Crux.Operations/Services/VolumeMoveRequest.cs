namespace Crux.Operations.Services;

/// <summary>Which volume to move, and where.</summary>
/// <param name="To">Null for the node that the planner chooses.</param>
public sealed record VolumeMoveRequest(string Volume, string? To, bool Cancels, WaitChoice Wait);
