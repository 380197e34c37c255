using Crux.Operations.Lists;

namespace Crux.Operations.History;

/// <summary>One revision of a list, and how it differs from the one before.</summary>
/// <param name="At">Null if that is unknown.</param>
/// <param name="Cause"><c>apply</c>, <c>scale</c>, <c>rollback</c>, <c>take-over</c>, <c>update</c> or <c>settings</c>.</param>
/// <param name="Failed">One of its rollouts was reverted, halted or refused, or one of its <c>once</c> jobs failed.</param>
/// <param name="Changes">Empty for the oldest one that is kept, unless that is the first.</param>
public sealed record RevisionJson(
    long Number,
    string? At,
    string Signer,
    string Cause,
    long? RollbackTo,
    bool Current,
    bool Failed,
    List<RevisionImageJson> Images,
    List<RevisionChangeJson> Changes,
    List<ServiceSettingJson> Settings
);
