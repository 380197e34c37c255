namespace Crux.Operations.Hordes;

/// <summary>The answer of <c>crux node assign</c>.</summary>
[AnswerOf("node assign")]
public sealed record AssignedJson(IReadOnlyList<AssignedJson.Node> Nodes)
{
    public sealed record Node(string Id, IReadOnlyDictionary<string, string> Attributes);
}
