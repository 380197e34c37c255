namespace Crux.Cli.Json;

/// <summary><c>crux members --json</c>.</summary>
[AnswerOf("members")]
internal sealed record MembersJson(IReadOnlyList<MemberJson> Members, bool Settled, ulong Revision, uint Unnamed);
