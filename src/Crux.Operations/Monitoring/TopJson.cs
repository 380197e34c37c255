namespace Crux.Operations.Monitoring;

/// <summary>The answer of <c>crux top</c>.</summary>
[AnswerOf("top")]
public sealed record TopJson(
    List<TopInstanceJson> Instances,
    List<TopNodeJson> Nodes,
    bool Truncated,
    int MissingNodes
);
