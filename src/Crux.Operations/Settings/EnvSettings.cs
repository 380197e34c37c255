using System.Text.RegularExpressions;
using Crux.Compose;
using Crux.Documents;

namespace Crux.Operations.Settings;

/// <summary>Settings in a <c>.env</c> file, which is read as the one beside a Compose file is.</summary>
internal static partial class EnvSettings
{
    [GeneratedRegex("""^[^\s=#'"]+\z""")]
    private static partial Regex WritableKey { get; }

    public static List<Setting> Read(string text, List<string> warnings)
    {
        var (values, messages) = DotEnv.Read(text);
        if (messages.FirstOrDefault(message => message.Kind == MessageKind.Error) is { } error)
            throw new SettingsException(error.Place.Line, char.ToLowerInvariant(error.Text[0]) + error.Text[1..]);
        warnings.AddRange(messages.Select(message => $"line {message.Place.Line}: {message.Text}"));
        List<Setting> settings = [];
        foreach (var (key, value, line) in values)
            settings.AddChecked(new(key, value, line));
        return settings;
    }

    public static string Write(IEnumerable<KeyValuePair<string, string>> values) =>
        string.Concat(
            values.Select(pair =>
                WritableKey.IsMatch(pair.Key)
                    ? $"{NameOf(pair.Key)}={Quote(pair.Value)}\n"
                    : throw new Failure(
                        ExitCode.Refused,
                        $"The key '{pair.Key}' can't be written in a .env file. Use --format json."
                    )
            )
        );

    private static string NameOf(string key) =>
        key.Replace(":", "__", StringComparison.Ordinal) is var name && ManifestRules.KeyComparer.Equals(name, key)
            ? name
            : key;

    private static string Quote(string value) =>
        !value.Any(it => it == '\'' || char.IsControl(it))
            ? $"'{value}'"
            : $"\"{string.Concat(value.Select(it => it switch
    {
        '\\' or '"' or '$' or '`' => $"\\{it}",
        '\n' => "\n",
        _ => char.IsControl(it) ? $"\\u{(int)it:x4}" : $"{it}",
    }))}\"";
}
