namespace Crux.Operations.Files;

/// <summary>A published instance, with the nodes that hold it and those that run it.</summary>
public sealed record MusterRecordJson(
    string Horde,
    string Api,
    string Instance,
    string Filename,
    string Function,
    string Timestamp,
    string Checksum,
    long SizeBytes,
    string Exec,
    bool SelfRegistering,
    string Publisher,
    IReadOnlyList<string> Holders,
    IReadOnlyList<string> Running
);
