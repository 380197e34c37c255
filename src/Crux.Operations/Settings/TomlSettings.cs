using Tomlyn;
using Tomlyn.Parsing;

namespace Crux.Operations.Settings;

/// <summary>Settings in TOML. Numbers and dates stay as they are typed.</summary>
internal sealed class TomlSettings(string text)
{
    private readonly TomlParser _parser = TomlParser.Create(text);
    private readonly List<Setting> _settings = [];

    // The tables of one array may stand far apart.
    private readonly Dictionary<string, int> _lengths = [];

    private long Line => (_parser.Current.Span?.Start.Line ?? 0) + 1;

    public static List<Setting> Read(string text)
    {
        try
        {
            var reader = new TomlSettings(text);
            while (reader._parser.MoveNext())
            {
                if (reader._parser.Current.Kind == TomlParseEventKind.StartTable)
                    reader.ReadChildren("", depth: 0);
            }
            return reader._settings;
        }
        catch (TomlException problem)
        {
            throw new SettingsException(
                problem.Line ?? 1,
                "this is not valid TOML; check quotes, brackets and equals signs"
            );
        }
    }

    private void ReadChildren(string prefix, int depth)
    {
        if (depth > SettingsFile.MaxDepth)
            throw new SettingsException(Line, $"keys are nested more than {SettingsFile.MaxDepth} deep");
        var isArray = _parser.Current.Kind == TomlParseEventKind.StartArray;
        while (
            _parser.MoveNext()
            && _parser.Current.Kind is not (TomlParseEventKind.EndTable or TomlParseEventKind.EndArray)
        )
        {
            var key =
                prefix
                + (
                    isArray
                        ? $"{(_lengths[prefix] = _lengths.GetValueOrDefault(prefix) + 1) - 1}"
                        : _parser.GetPropertyName()
                );
            if (!isArray)
                _parser.MoveNext();
            ReadValue(key, depth);
        }
    }

    private void ReadValue(string key, int depth)
    {
        var (line, before) = (Line, _settings.Count);
        if (_parser.Current.Kind is TomlParseEventKind.StartTable or TomlParseEventKind.StartArray)
        {
            var isInline =
                _parser.Current.Span is { } start
                && start.Offset < text.Length
                && text.AsSpan(0, start.Offset).TrimEnd() is [.., '='];
            ReadChildren($"{key}:", depth + 1);
            if (isInline && _settings.Count == before)
                _settings.AddChecked(new(key, "", line));
            return;
        }
        var span = _parser.Current.Span.GetValueOrDefault();
        var value =
            _parser.Current.Kind == TomlParseEventKind.String
                ? _parser.GetString()
                : text.Substring(span.Offset, span.Length);
        _settings.AddChecked(new(key, value, line));
    }
}
