namespace Crux.Operations.Services;

/// <summary>Which service to update, and to what.</summary>
/// <param name="To">Null for the newest published instance.</param>
public sealed record UpdateServiceRequest(string Name, string? To, WaitChoice Wait);
