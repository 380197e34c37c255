namespace Crux.Operations.History;

/// <summary>The revisions of a list, the oldest first.</summary>
[AnswerOf("history")]
public sealed record HistoryJson(string List, List<RevisionJson> Revisions);
