namespace Crux.Operations.Services;

/// <summary>The answer of <c>crux hold</c>.</summary>
/// <param name="Cause">Null if there is no hold.</param>
/// <param name="Until">Null if only an operator ends it.</param>
/// <param name="Release">What a release would do.</param>
[AnswerOf("hold")]
public sealed record HoldJson(
    bool Held,
    string? Cause,
    string? Reason,
    string? Since,
    string? Until,
    List<AbsentNodeJson> Absent,
    List<ServiceChangeJson> Release
);
