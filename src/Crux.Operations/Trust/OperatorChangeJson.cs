namespace Crux.Operations.Trust;

/// <summary>Answer of <c>crux operator add</c> and <c>remove</c>.</summary>
[AnswerOf("operator add", "operator remove")]
public sealed record OperatorChangeJson(ulong Sequence, string Name, string? Role, string? KeyFile, int Upheld)
{
    /// <summary>The lists of which nodes start no new instance now, because they depend on the operator's signature.</summary>
    public List<string> UnsignedLists { get; init; } = [];

    /// <summary>The lists that <c>--take-over</c> has signed again.</summary>
    public List<string> TakenOver { get; init; } = [];
}
