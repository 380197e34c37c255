namespace Crux.Operations.Info;

/// <summary>The answer of <c>crux info list</c>.</summary>
[AnswerOf("info list")]
public sealed record InfoListJson(long Revision, IReadOnlyList<InfoEntryJson> Entries);
