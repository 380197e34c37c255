namespace Crux.Operations.Services;

/// <param name="GoesBack">Whether the service returns to the node that it had to leave.</param>
public sealed record RestartRequest(string Name, WaitChoice Wait, bool GoesBack = false);
