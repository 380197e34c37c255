namespace Crux.Cli.Json;

/// <summary><c>crux audit --json</c>.</summary>
[AnswerOf("audit")]
internal sealed record AuditJson(IReadOnlyList<AuditOrderJson> Orders, string Problem, IReadOnlyList<Placement.AuditedCommandJson> Commands, IReadOnlyList<Hordes.HordeActionJson> Hordes);
