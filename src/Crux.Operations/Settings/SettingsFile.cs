using Crux.Documents;

namespace Crux.Operations.Settings;

/// <summary>Reads and writes files of settings. Every value is text, and nested keys are joined with colons.</summary>
public static class SettingsFile
{
    public const int MaxBytes = 1 << 20;

    public const int MaxDepth = 32;

    public static readonly string[] Formats = ["json", "yaml", "env"];

    /// <summary>Those and the ones that are only read.</summary>
    public static readonly string[] ImportFormats = [.. Formats, "toml", "ini", "properties"];

    /// <summary>The format that a file's name implies; null if it implies none. In <c>database.yml.example</c> the last known part counts.</summary>
    public static string? FormatOf(string path)
    {
        var parts = Path.GetFileName(path).ToLowerInvariant().Split('.');
        return parts
            .Skip(parts is ["env", _, ..] ? 0 : 1)
            .Select(part =>
                part switch
                {
                    "jsonc" => "json",
                    "yml" => "yaml",
                    _ => part,
                }
            )
            .LastOrDefault(ImportFormats.Contains);
    }

    /// <param name="warnings">Gets a sentence for each repeated key and each unset variable.</param>
    /// <param name="document">Which of several YAML documents to read, from 1.</param>
    /// <exception cref="SettingsException">The text is malformed or is over a limit.</exception>
    public static List<Setting> Read(string text, string format, List<string>? warnings = null, int? document = null)
    {
        text = text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        var settings = new OrderedDictionary<string, Setting>(ManifestRules.KeyComparer);
        foreach (var setting in Parse(text, format, warnings ??= [], document))
        {
            if (ManifestRules.FindProblem(setting.Key, setting.Value) is { } problem)
                throw new SettingsException(setting.Line, problem);
            if (settings.TryGetValue(setting.Key, out var earlier))
                warnings.Add(Repeated(setting.Key, setting.Line, earlier.Line));
            settings[setting.Key] = setting;
        }
        return [.. settings.Values];
    }

    /// <summary>Notes the line of a key in a map. If the map has that key already, it removes all of the earlier value, and warns.</summary>
    /// <param name="lines">The keys of the map so far.</param>
    public static void Supersede(
        this List<Setting> settings,
        Dictionary<string, long> lines,
        string key,
        long line,
        List<string> warnings
    )
    {
        if (lines.TryGetValue(key, out var first))
        {
            warnings.Add(Repeated(key, line, first));
            var below = $"{ManifestRules.PathOf(key)}:";
            settings.RemoveAll(it =>
                $"{ManifestRules.PathOf(it.Key)}:".StartsWith(below, StringComparison.OrdinalIgnoreCase)
            );
        }
        if (warnings.Count > ManifestRules.MaxValues)
            throw new SettingsException(
                line,
                $"more than {ManifestRules.MaxValues} keys are repeated; keep one of each"
            );
        lines[key] = line;
    }

    public static string Write(IEnumerable<KeyValuePair<string, string>> values, string format) =>
        format switch
        {
            "json" => JsonSettings.Write(values),
            "yaml" => YamlSettings.Write(values),
            _ => EnvSettings.Write(values),
        };

    /// <summary>Adds a setting, and stops a file early that expands to too many or too long keys.</summary>
    public static void AddChecked(this List<Setting> settings, Setting setting)
    {
        if (settings.Count == ManifestRules.MaxValues)
            throw new SettingsException(setting.Line, $"a manifest has at most {ManifestRules.MaxValues} values");
        if (setting.Key.Length > ManifestRules.MaxKeyLength)
            throw new SettingsException(setting.Line, $"a key has at most {ManifestRules.MaxKeyLength} characters");
        settings.Add(setting);
    }

    private static string Repeated(string key, long line, long first) =>
        $"line {line}: The key '{key}' is also on line {first}. The later value counts.";

    private static List<Setting> Parse(string text, string format, List<string> warnings, int? document)
    {
        try
        {
            return format switch
            {
                "json" => JsonSettings.Read(text, warnings),
                "yaml" => YamlSettings.Read(text, warnings, document),
                "toml" => TomlSettings.Read(text),
                "ini" => IniSettings.Read(text),
                "properties" => PropertiesSettings.Read(text),
                _ => EnvSettings.Read(text, warnings),
            };
        }
        catch (SettingsException problem) when (text.AsSpan().IndexOfAny('\u00A0', '\u200B') is >= 0 and var at)
        {
            throw problem.WithHint(
                $"Line {text.AsSpan(0, at).Count('\n') + 1} has a no-break or zero-width space, which may be the cause"
            );
        }
    }
}
