namespace Crux.Operations.Monitoring;

/// <summary><c>crux health --json</c>.</summary>
[AnswerOf("health")]
public sealed record HealthJson(
    string From,
    string Until,
    string RecordSince,
    string AnsweredBy,
    string Note,
    uint Omitted,
    IReadOnlyList<HealthLineJson> Lines
)
{
    public static HealthJson Of(HealthHistoryPage page)
    {
        var (_, window, lines) = page;
        return new(
            Words.At(window.FromUnixMs),
            Words.At(window.UntilUnixMs),
            window.SinceUnixMs == 0 ? "" : Words.At(window.SinceUnixMs),
            window.AnsweredBy,
            window.Note,
            window.Omitted,
            [.. lines.Select(HealthLineJson.Of)]
        );
    }
}
