namespace Crux.Operations.Flock;

/// <summary><c>crux leader --json</c>.</summary>
[AnswerOf("leader")]
public sealed record LeaderAnswerJson(LeaderJson? Leader, string Address, bool Self, TokenJson Token, string Steward)
{
    public static LeaderAnswerJson Of(FoundLeader found) =>
        new(
            LeaderJson.Of(found.Status),
            found.Address,
            found.IsSelf,
            TokenJson.Of(found.Status.Token),
            Words.Of(found.Status.Steward)
        );
}
