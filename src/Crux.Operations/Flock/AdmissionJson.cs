namespace Crux.Cli.Json;

/// <summary><c>crux node list --json</c>. Admission: "open" or "approve".</summary>
[AnswerOf("node list")]
internal sealed record AdmissionJson(string Admission, bool MembersNamed, IReadOnlyList<PendingJson> Pending, IReadOnlyList<ShutOutJson> ShutOut);
