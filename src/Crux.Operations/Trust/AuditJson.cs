using Crux.Operations.Services;

namespace Crux.Operations.Trust;

/// <summary><c>crux audit --json</c>.</summary>
[AnswerOf("audit")]
public sealed record AuditJson(
    IReadOnlyList<AuditOrderJson> Orders,
    string Problem,
    IReadOnlyList<AuditedCommandJson> Commands,
    IReadOnlyList<HordeActionJson> Hordes
);
