using System.Text.RegularExpressions;
using Crux.Store.Manifests;
using DotNetEnv;

namespace Crux.Cli.Manifests.Formats;

/// <summary>Settings in a <c>.env</c> file. DotNetEnv reports no lines, so it gets one assignment at a time.</summary>
internal static partial class EnvSettings
{
    private const string Key = """[^\s=#'"]+""";

    // A quoted value may span lines.
    [GeneratedRegex($"""\G[^\S\n]*(#.*|((?i:export|set)[ \t]+)?(?<key>{Key})[ \t]*=(?<rest>[ \t]*('[^']*'|(?<quoted>"(?>([^"\\]|\\[\s\S])*)"))?.*))?(\n|\z)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Statement { get; }

    [GeneratedRegex($@"^{Key}\z")]
    private static partial Regex WritableKey { get; }

    [GeneratedRegex(@"\$[\p{L}_{]")]
    private static partial Regex Variable { get; }

    [GeneratedRegex(@"\\.", RegexOptions.Singleline)]
    private static partial Regex Escape { get; }

    public static List<Setting> Read(string text)
    {
        List<Setting> settings = [];
        for (var (offset, line) = (0, 1); offset < text.Length;)
        {
            var match = Statement.Match(text, offset);
            if (!match.Success)
                throw new SettingsException(line, "write KEY=VALUE, or start a comment with #");
            if (match.Groups["key"] is { Success: true, Value: var key })
                settings.AddChecked(new(key, ReadValue(key, match.Groups["rest"].Value, match.Groups["quoted"].Value, line), line));
            (offset, line) = (offset + match.Length, line + match.ValueSpan.Count('\n'));
        }
        return settings;
    }

    public static string Write(IEnumerable<KeyValuePair<string, string>> values) => string.Concat(values.Select(pair => WritableKey.IsMatch(pair.Key)
        ? $"{NameOf(pair.Key)}={Quote(pair.Value)}\n"
        : throw new Failure(ExitCode.Refused, $"The key '{pair.Key}' can't be written in a .env file. Use --format json.")));

    private static string NameOf(string key) => key.Replace(":", "__", StringComparison.Ordinal) is var name && ManifestRules.KeyComparer.Equals(name, key) ? name : key;

    private static string Quote(string value) => !value.Any(it => it == '\'' || char.IsControl(it)) ? $"'{value}'" : $"\"{string.Concat(value.Select(it => it switch
    {
        '\\' or '"' or '$' or '`' => $"\\{it}",
        '\n' => "\n",
        _ => char.IsControl(it) ? $"\\u{(int)it:x4}" : $"{it}",
    }))}\"";

    // Tools disagree about $NAME and =#, and the library would fill in this machine's variables. So both are refused.
    private static string ReadValue(string key, string rest, string quoted, int line)
    {
        var expanded = quoted.Length > 0 ? Escape.Replace(quoted, " ") : rest.TrimStart().StartsWith('\'') ? "" : rest.Split([" #", "\t#"], 2, StringSplitOptions.None)[0];
        if (Variable.IsMatch(expanded))
            throw new SettingsException(line, $"the value of '{key}' names a variable with $, and Crux expands none; write the value out, or put it in single quotes to keep the $");
        if (rest.StartsWith('#'))
            throw new SettingsException(line, $"the value of '{key}' starts with #; put it in quotes, or put a space before a comment");
        try
        {
            return Env.LoadContents($"KEY={rest}", LoadOptions.NoEnvVars()).Single().Value;
        }
        catch (Exception problem) when (problem is not OutOfMemoryException)
        {
            // The library throws its parser's exceptions, and those of number conversions for bad escapes.
            throw new SettingsException(line, $"the value of '{key}' has an unmatched quote, a bad escape or an invisible character; put the whole value in quotes");
        }
    }
}
