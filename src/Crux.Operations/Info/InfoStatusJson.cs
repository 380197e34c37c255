namespace Crux.Operations.Info;

/// <summary>The answer of <c>crux info status</c>. The figures are null while no leader answers.</summary>
[AnswerOf("info status", "info keepers")]
public sealed record InfoStatusJson(
    bool Available,
    string Store,
    string? Leader,
    long? Term,
    long? Revision,
    long? OldestRevision,
    long? Keys,
    long? SizeBytes,
    IReadOnlyList<InfoKeeperJson> Keepers,
    IReadOnlyList<string> Chosen,
    string? Etcd
);
