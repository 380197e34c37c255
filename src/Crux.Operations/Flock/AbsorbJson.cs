namespace Crux.Operations.Flock;

/// <summary><c>crux flock absorb --json</c>: what is lost, or would be.</summary>
[AnswerOf("flock absorb")]
public sealed record AbsorbJson(
    bool Ordered, string From, string Into, bool IsNear, string SecretTag, uint Members, uint Services, uint Orders, bool NeedsApproval, IReadOnlyList<string> ShutOut);
