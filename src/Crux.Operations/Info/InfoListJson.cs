namespace Crux.Cli.Info;

/// <summary>The answer of <c>crux info list</c>.</summary>
[AnswerOf("info list")]
internal sealed record InfoListJson(long Revision, IReadOnlyList<InfoEntryJson> Entries);
