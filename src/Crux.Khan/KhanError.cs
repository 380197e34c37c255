using System.Globalization;

namespace Crux.Khan;

/// <summary>One mistake in a list.</summary>
/// <param name="Line">From 1.</param>
/// <param name="Column">From 1, in characters.</param>
/// <param name="Length">How many characters it concerns; at least 1.</param>
/// <param name="Message">What is wrong.</param>
/// <param name="Suggestion">What to write instead.</param>
public sealed record KhanError(int Line, int Column, int Length, string Message, string Suggestion)
{
    private const int MaxShownBefore = 80,
        MaxShown = 140;

    /// <summary>The path and the text of the template that it is in; null if it is in the list.</summary>
    public (string Path, string Text)? Template { get; init; }

    /// <summary>Four lines: place and message, the source line, a caret under the mistake, and the suggestion.</summary>
    public string Render(string fileName, string source)
    {
        (fileName, source) = Template ?? (fileName, source);
        var line = KhanText.Normalize(source).Split('\n').ElementAtOrDefault(Line - 1) ?? "";
        var skipped = Math.Min(line.Length, Math.Max(0, Column - 1 - MaxShownBefore));
        var shown = KhanText.Printable(line.Substring(skipped, Math.Min(line.Length - skipped, MaxShown)));
        var number = Line.ToString(CultureInfo.InvariantCulture);
        var before = Column - 1 - skipped;
        return $"{fileName}:{Line}:{Column}: {KhanText.Printable(Message)}\n"
            + $"  {number} | {shown}\n"
            + $"  {new string(' ', number.Length)} | {new string(' ', before)}{new string('^', Math.Clamp(shown.Length - before, 1, Length))}\n"
            + $"  {KhanText.Printable(Suggestion)}";
    }
}
