using MemberInfo = Crux.Protos.MemberInfo;

namespace Crux.Operations.Backups;

/// <summary>The new node that gets an old node's attributes.</summary>
/// <param name="Node">Null if there are too few.</param>
/// <param name="AssignedId">The id that the old node's assigned attributes are signed for; null if it had none.</param>
internal sealed record Successor(
    string OldName,
    MemberInfo? Node,
    IReadOnlyDictionary<string, string> Attributes,
    string? AssignedId
);
