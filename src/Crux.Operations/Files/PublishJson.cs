namespace Crux.Operations.Files;

/// <summary>The answer of <c>crux publish</c>.</summary>
[AnswerOf("publish")]
public sealed record PublishJson(
    string Horde,
    string Api,
    string Instance,
    string Checksum,
    long SizeBytes,
    string Exec,
    string Function,
    bool SelfRegistering,
    bool Created,
    IReadOnlyList<string> Holders,
    IReadOnlyList<string> Removed
);
