namespace Crux.Operations.Flock;

/// <summary><c>crux members --json</c>.</summary>
[AnswerOf("members")]
public sealed record MembersJson(IReadOnlyList<MemberJson> Members, bool Settled, ulong Revision, uint Unnamed);
