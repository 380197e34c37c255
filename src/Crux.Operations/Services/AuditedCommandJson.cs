namespace Crux.Cli.Placement;

/// <summary>A <c>crux exec</c> or <c>crux volume rm</c> in the answer of <c>crux audit</c>.</summary>
internal sealed record AuditedCommandJson(
    string TakenAt,
    string Node,
    string SignedBy,
    bool Verified,
    string What,
    IReadOnlyList<string> Arguments,
    bool ArgumentsHidden = false
);
