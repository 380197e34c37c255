namespace Crux.Cli.Monitoring;

/// <summary>The answer of <c>crux top</c>.</summary>
[AnswerOf("top")]
internal sealed record TopJson(
    List<TopInstanceJson> Instances,
    List<TopNodeJson> Nodes,
    bool Truncated,
    int MissingNodes
);
