namespace Crux.Operations.Trust;

/// <summary>An order of the operator that the node has taken.</summary>
public sealed record AuditOrderJson(
    string TakenAt,
    ulong Sequence,
    string Id,
    string Kind,
    string What,
    string SignedBy,
    bool Verified,
    bool Overruled,
    IReadOnlyList<OrderedNodeJson> Nodes
);
