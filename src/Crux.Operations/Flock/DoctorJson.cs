namespace Crux.Operations.Flock;

/// <summary><c>crux doctor --json</c>.</summary>
[AnswerOf("doctor")]
public sealed record DoctorJson(IReadOnlyList<FindingJson> Findings, string Udp, string Tcp);
