using Cronos;

namespace Crux.Khan.Model;

/// <summary>When an <c>every</c> job runs.</summary>
/// <param name="Cron">Five fields, six with seconds first, or a macro such as <c>@daily</c>.</param>
/// <param name="Zone">An IANA name. It is not checked here, because that needs the machine's time zone files.</param>
public sealed record Schedule(string Cron, string Zone = "UTC")
{
    private const int FieldsWithSeconds = 6;

    /// <summary>Why <see cref="Cron"/> can't be used; null if it can.</summary>
    public string? FindProblem()
    {
        try
        {
            return NextAfter(DateTimeOffset.UnixEpoch, TimeZoneInfo.Utc) is null ? "No day has that date." : null;
        }
        catch (Exception problem) when (problem is FormatException or ArgumentException or MissingSeedException)
        {
            return problem is CronFormatException
                ? problem.Message.Replace(
                    "The given cron expression has an invalid format. ",
                    "",
                    StringComparison.Ordinal
                )
                : "It is not a cron expression.";
        }
    }

    /// <summary>Why it would not run when cron would, and what to write; null if the two agree. A stored schedule may have this.</summary>
    public string? FindDifferenceFromCron()
    {
        if (Cron.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries) is not [.., var day, _, var weekday])
            return null;
        // Cron takes either of the two days, unless one of the fields starts with a star.
        return day is ['*' or '?', ..] || weekday is ['*' or '?', ..]
            ? null
            : $"\"{Cron}\" has both a day of the month and a weekday. Cron would run it on either day, and Crux only when both match. "
                + "Put * in place of one of them; for the first Monday of a month, write the weekday as MON#1.";
    }

    /// <summary>The first time after <paramref name="time"/>. A fixed time that daylight saving skips or repeats comes once.</summary>
    public DateTimeOffset? NextAfter(DateTimeOffset time, TimeZoneInfo zone)
    {
        var fields = Cron.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries);
        return CronExpression
            .Parse(
                string.Join(' ', fields),
                fields.Length == FieldsWithSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard
            )
            .GetNextOccurrence(time, zone);
    }

    /// <inheritdoc/>
    public override string ToString() => $"{Cron} {Zone}";
}
