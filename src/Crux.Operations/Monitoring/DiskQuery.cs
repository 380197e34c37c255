namespace Crux.Operations.Monitoring;

/// <summary>Whose disk is measured.</summary>
/// <param name="Node">Null for the node that is asked.</param>
/// <param name="Prunes">Whether to remove ended instances and unused programs first.</param>
public sealed record DiskQuery(string? Node, bool Prunes);
