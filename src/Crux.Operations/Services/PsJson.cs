using System.Text.Json.Serialization;

namespace Crux.Operations.Services;

/// <summary>The answer of <c>crux ps</c>. The instances must come first, because they are written while they arrive.</summary>
/// <param name="Warnings">The caller adds them, as it does to every answer.</param>
/// <param name="Asleep">The services that a request would start.</param>
[AnswerOf("ps")]
public sealed record PsJson(
    List<InstanceJson> Instances,
    bool Complete,
    [property: JsonIgnore] List<string> Warnings,
    List<string> Asleep
);
