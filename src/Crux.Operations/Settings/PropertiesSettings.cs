using System.Text.RegularExpressions;

namespace Crux.Operations.Settings;

/// <summary>Settings in Java's <c>.properties</c> format. Keys keep their dots.</summary>
internal static partial class PropertiesSettings
{
    private static readonly char[] Blanks = [' ', '\t', '\f'];

    [GeneratedRegex(@"^(?<key>(?>(\\.|[^\\=: \t\f])*))[ \t\f]*[=:]?[ \t\f]*(?<value>.*)", RegexOptions.ExplicitCapture)]
    private static partial Regex Assignment { get; }

    [GeneratedRegex(@"\\(u[0-9a-fA-F]{4}|.)")]
    private static partial Regex Escape { get; }

    public static List<Setting> Read(string text)
    {
        List<Setting> settings = [];
        var lines = text.Split('\n');
        for (var index = 0; index < lines.Length; index++)
        {
            var number = index + 1;
            List<string> parts = [lines[index].TrimStart(Blanks)];
            if (parts[0] is [] or ['#' or '!', ..])
                continue;
            // An odd number of backslashes at its end continues a line.
            while ((parts[^1].Length - parts[^1].TrimEnd('\\').Length) % 2 == 1)
            {
                parts[^1] = parts[^1][..^1];
                parts.Add(++index < lines.Length ? lines[index].TrimStart(Blanks) : "");
            }
            var groups = Assignment.Match(string.Concat(parts)).Groups;
            settings.AddChecked(
                new(Unescape(groups["key"].Value, number), Unescape(groups["value"].Value, number), number)
            );
        }
        return settings;
    }

    private static string Unescape(string text, int line) =>
        Escape.Replace(text, escape => escape.Groups[1].Value switch
            {
                "n" => "\n",
                "r" => "\r",
                "t" => "\t",
                "f" => "\f",
                "u" => throw new SettingsException(
                    line,
                    "\\u needs four hexadecimal digits; write \\\\ for a backslash"
                ),
                ['u', .. var digits] => $"{(char)Convert.ToInt32(digits, 16)}",
                var other => other,
            });
}
