namespace Crux.Operations.Flock;

/// <param name="Address">Of another node, or its name; empty for the node that is asked.</param>
/// <param name="Production">Whether the checklist for production is wanted instead.</param>
public sealed record DoctorRequest(string Address, bool Production = false);
