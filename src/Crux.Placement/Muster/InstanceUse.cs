namespace Crux.Placement.Muster;

/// <summary>A published instance whose record must stay.</summary>
/// <param name="User">For messages, such as "the list shop".</param>
public sealed record InstanceUse(string Instance, string User);
