namespace Crux.Operations.Services;

/// <summary>A <c>crux exec</c>, <c>crux cp</c> or <c>crux volume rm</c> in the answer of <c>crux audit</c>.</summary>
public sealed record AuditedCommandJson(
    string TakenAt,
    string Node,
    string SignedBy,
    bool Verified,
    string What,
    IReadOnlyList<string> Arguments,
    bool ArgumentsHidden = false
);
