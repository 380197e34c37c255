namespace Crux.Operations.Services;

/// <summary>Names the service or job that an operation acts on.</summary>
public sealed record ServiceRequest(string Name, WaitChoice Wait);
