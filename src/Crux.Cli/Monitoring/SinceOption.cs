using System.CommandLine;
using System.Globalization;
using Crux.Cli.Text;

namespace Crux.Cli.Monitoring;

/// <summary><c>--since</c>: a duration before now, or a date and time. Its value is in Unix milliseconds, and 0 if it is not given.</summary>
internal static class SinceOption
{
    private static readonly string[] Formats = ["yyyy-MM-dd", "yyyy-MM-ddTHH:mmK", "yyyy-MM-ddTHH:mm:ss.FFFFFFFK"];

    public static Option<long> Create() =>
        new("--since")
        {
            Description = "Only what is newer than this: 10m, 2h, or a time such as 2027-01-31T14:00",
            HelpName = "TIME",
            CustomParser = result =>
            {
                var text = result.Tokens.Single().Value.Trim();
                if (SpanText.TryParse(text, out var span, out _))
                    return Math.Max(1, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - (long)span.TotalMilliseconds);
                if (
                    DateTimeOffset.TryParseExact(
                        text.Replace(' ', 'T'),
                        Formats,
                        CultureInfo.InvariantCulture,
                        DateTimeStyles.AssumeLocal,
                        out var time
                    )
                )
                    return Math.Max(1, time.ToUnixTimeMilliseconds());
                result.AddError(
                    $"--since is '{text}': write a duration such as 10m, or a time such as 2027-01-31T14:00, with Z at its end for UTC."
                );
                return 0;
            },
        };
}
