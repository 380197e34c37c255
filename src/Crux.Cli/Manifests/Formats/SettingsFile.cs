using Crux.Store.Manifests;

namespace Crux.Cli.Manifests.Formats;

/// <summary>Reads and writes settings as JSON, YAML or <c>.env</c>. Every value is text, and nested keys are joined with colons.</summary>
internal static class SettingsFile
{
    public const int MaxBytes = 1 << 20;

    public const int MaxDepth = 32;

    public static readonly string[] Formats = ["json", "yaml", "env"];

    /// <summary>The format that a file's name implies; null if it implies none.</summary>
    public static string? FormatOf(string path) => Path.GetExtension(path).ToLowerInvariant() switch
    {
        ".json" or ".jsonc" => "json",
        ".yaml" or ".yml" => "yaml",
        ".env" => "env",
        _ => Path.GetFileName(path).StartsWith(".env.", StringComparison.OrdinalIgnoreCase) ? "env" : null,
    };

    /// <exception cref="SettingsException">The text is malformed, repeats a key or is over a limit.</exception>
    public static List<Setting> Read(string text, string format)
    {
        text = text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        var settings = Parse(text, format);
        var lines = new Dictionary<string, long>(ManifestRules.KeyComparer);
        foreach (var (key, value, line) in settings)
        {
            if (ManifestRules.FindProblem(key, value) is { } problem)
                throw new SettingsException(line, problem);
            if (!lines.TryAdd(key, line))
                throw SettingsException.Duplicate(key, line, lines[key]);
        }
        return settings;
    }

    public static string Write(IEnumerable<KeyValuePair<string, string>> values, string format) =>
        format switch { "json" => JsonSettings.Write(values), "yaml" => YamlSettings.Write(values), _ => EnvSettings.Write(values) };

    /// <summary>Adds a setting, and stops a file early that expands to too many or too long keys.</summary>
    public static void AddChecked(this List<Setting> settings, Setting setting)
    {
        if (settings.Count == ManifestRules.MaxValues)
            throw new SettingsException(setting.Line, $"a manifest has at most {ManifestRules.MaxValues} values");
        if (setting.Key.Length > ManifestRules.MaxKeyLength)
            throw new SettingsException(setting.Line, $"a key has at most {ManifestRules.MaxKeyLength} characters");
        settings.Add(setting);
    }

    private static List<Setting> Parse(string text, string format)
    {
        try
        {
            return format switch { "json" => JsonSettings.Read(text), "yaml" => YamlSettings.Read(text), _ => EnvSettings.Read(text) };
        }
        catch (SettingsException problem) when (text.AsSpan().IndexOfAny('\u00A0', '\u200B') is >= 0 and var at)
        {
            throw problem.WithHint($"Line {text.AsSpan(0, at).Count('\n') + 1} has a no-break or zero-width space, which may be the cause");
        }
    }
}
