using System.CommandLine;
using System.Globalization;
using Crux.Operations;

namespace Crux.Cli.Running;

/// <summary><c>--since</c> and <c>--until</c>: a duration before now, or a date and time.</summary>
internal static class SinceOption
{
    private static readonly string[] Formats = ["yyyy-MM-dd", "yyyy-MM-ddTHH:mmK", "yyyy-MM-ddTHH:mm:ss.FFFFFFFK"];

    public static Option<string?> Create() =>
        new("--since")
        {
            Description = "Only what is newer than this: 10m, 2h, or a time such as 2027-01-31T14:00",
            HelpName = "TIME",
        };

    public static Option<string?> CreateUntil() =>
        new("--until") { Description = "Only what is not newer than this, in the same forms", HelpName = "TIME" };

    /// <summary>Both in Unix milliseconds; 0 for one that is not given.</summary>
    public static (long Since, long Until) Read(Values values, Option<string?> since, Option<string?> until)
    {
        var range = (Since: Read(values.Get(since)), Until: Read(values.Get(until), until.Name));
        return range.Until > 0 && range.Until < range.Since
            ? throw Values.Misuse("--until is before --since. A duration counts back from now: --since 2h --until 1h")
            : range;
    }

    /// <summary>In Unix milliseconds; 0 for null.</summary>
    /// <exception cref="Failure">It is neither a duration nor a time.</exception>
    public static long Read(string? given, string option = "--since")
    {
        if (given?.Trim() is not { } text)
            return 0;
        if (SpanText.TryParse(text, out var span, out _))
            return Math.Max(1, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - (long)span.TotalMilliseconds);
        return DateTimeOffset.TryParseExact(
            text.Replace(' ', 'T'),
            Formats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeLocal,
            out var time
        )
            ? Math.Max(1, time.ToUnixTimeMilliseconds())
            : throw Values.Misuse(
                $"{option} is '{text}': write a duration such as 10m, or a time such as 2027-01-31T14:00, with Z at its end for UTC."
            );
    }
}
