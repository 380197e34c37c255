using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Crux.Operations;

/// <summary>Durations as people write and read them: <c>10m</c>, <c>1h30m</c>, <c>2d 4h</c>.</summary>
public static class SpanText
{
    /// <inheritdoc cref="DurationText.TryParse"/>
    public static bool TryParse(string? text, out TimeSpan span, [NotNullWhen(false)] out string? problem) =>
        DurationText.TryParse(text, out span, out problem);

    /// <summary>The two largest units: <c>2d 4h</c>, <c>3m 20s</c>, <c>1.8s</c>, <c>40ms</c>.</summary>
    public static string Brief(TimeSpan span) =>
        span switch
        {
            { TotalDays: >= 1 } => $"{(int)span.TotalDays}d {span.Hours}h",
            { TotalHours: >= 1 } => $"{span.Hours}h {span.Minutes}m",
            { TotalMinutes: >= 1 } => $"{span.Minutes}m {span.Seconds}s",
            { TotalSeconds: >= 10 } => $"{span.Seconds}s",
            { TotalSeconds: >= 1 } => string.Create(CultureInfo.InvariantCulture, $"{span.TotalSeconds:0.0}s"),
            _ => $"{(int)span.TotalMilliseconds}ms",
        };
}
