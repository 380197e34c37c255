namespace Crux.Operations;

/// <summary>A member that can be asked in the place of another.</summary>
/// <param name="Address">With its port.</param>
public sealed record FlockContact(string Id, string Name, string Address);
