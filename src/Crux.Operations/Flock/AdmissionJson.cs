namespace Crux.Operations.Flock;

/// <summary><c>crux node list --json</c>. Admission: "open" or "approve".</summary>
[AnswerOf("node list")]
public sealed record AdmissionJson(
    string Admission,
    bool MembersNamed,
    IReadOnlyList<PendingJson> Pending,
    IReadOnlyList<ShutOutJson> ShutOut
);
