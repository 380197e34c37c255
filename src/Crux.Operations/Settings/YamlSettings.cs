using Crux.Documents;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;

namespace Crux.Operations.Settings;

/// <summary>Settings in YAML, with anchors and merge keys. It reads the parser's events, so that no scalar is taken for a number or a boolean.</summary>
internal sealed class YamlSettings(Parser parser, List<string> warnings)
{
    /// <summary>A file whose aliases stand for more values than this in all is refused.</summary>
    private const int MaxAliased = 16 * ManifestRules.MaxValues;

    private readonly Dictionary<AnchorName, List<Setting>> _anchors = [];
    private int _aliased;

    private long Line => parser.Current?.Start.Line ?? 1;

    /// <param name="document">Which one to read, from 1; null if there must be only one.</param>
    public static List<Setting> Read(string text, List<string> warnings, int? document) =>
        new YamlSettings(new Parser(new StringReader(text)), warnings).ReadAll(document);

    public static string Write(IEnumerable<KeyValuePair<string, string>> values)
    {
        var mapping = new YamlMappingNode();
        foreach (var (key, value) in values)
            mapping.Add(
                new YamlScalarNode(key) { Style = key == "<<" ? ScalarStyle.DoubleQuoted : ScalarStyle.Any },
                new YamlScalarNode(value) { Style = ScalarStyle.DoubleQuoted }
            );
        using var text = new StringWriter();
        new YamlStream(new YamlDocument(mapping)).Save(text, assignAnchors: false);
        // Without the document's end marker, so that keys can be appended.
        return text.ToString().TrimEnd('\n', '.') + "\n";
    }

    private static bool IsNull(Scalar scalar) =>
        scalar is { Style: ScalarStyle.Plain, Tag.IsEmpty: true, Value: "~" or "null" or "Null" or "NULL" };

    private static Setting Under(string name, Setting setting) =>
        setting with
        {
            Key = setting.Key.Length == 0 ? name : $"{name}:{setting.Key}",
        };

    private List<Setting> ReadAll(int? document)
    {
        try
        {
            List<Setting>? settings = null;
            var count = 0;
            for (parser.Consume<StreamStart>(); parser.TryConsume<DocumentStart>(out _); parser.Consume<DocumentEnd>())
            {
                if (parser.Accept<Scalar>(out var empty) && empty.Value.Length == 0)
                    parser.MoveNext();
                else if (++count > 1 && document is null)
                    throw new SettingsException(
                        Line,
                        "a second document starts here; choose one with --document 1 or --document 2"
                    );
                else if (count != (document ?? 1))
                    parser.SkipThisAndNestedEvents();
                else
                    settings = parser.Accept<MappingStart>(out _)
                        ? ReadNode(0)
                        : throw new SettingsException(Line, "the file must hold keys and values, such as 'copies: 3'");
            }
            return settings
                ?? (
                    document is null
                        ? []
                        : throw new SettingsException(Line, $"there is no document {document}; the file has {count}")
                );
        }
        catch (YamlException problem)
        {
            throw new SettingsException(
                Math.Max(problem.Start.Line, Line),
                $"this is not valid YAML. {problem.Message}"
            );
        }
        catch (Exception problem) when (problem is InvalidOperationException or ArgumentException)
        {
            throw new SettingsException(Line, "this is not valid YAML; check quotes, brackets and indentation");
        }
    }

    /// <summary>The values of the next node, with keys relative to it.</summary>
    private List<Setting> ReadNode(int depth)
    {
        var line = Line;
        if (depth > SettingsFile.MaxDepth)
            throw new SettingsException(line, $"keys are nested more than {SettingsFile.MaxDepth} deep");
        if (parser.TryConsume<AnchorAlias>(out var alias))
        {
            var target = _anchors.GetValueOrDefault(alias.Value)
                ?? throw new SettingsException(
                    line,
                    "no anchor has this name; put a value that starts with * in quotes"
                );
            return (_aliased += target.Count) <= MaxAliased
                ? [.. target.Select(it => it with { Line = line })]
                : throw new SettingsException(line, "the aliases expand to too many values");
        }
        var node = parser.Consume<NodeEvent>();
        if (!node.Tag.IsEmpty && !node.Tag.Value.StartsWith("tag:yaml.org,", StringComparison.Ordinal))
            throw new SettingsException(line, "tags are not supported; put a value that starts with ! in quotes");
        List<Setting> settings =
            node is Scalar scalar ? [new("", IsNull(scalar) ? "" : scalar.Value, line)]
            : node is MappingStart ? ReadMapping(depth)
            : [];
        for (var index = 0; node is SequenceStart && !parser.TryConsume<SequenceEnd>(out _); index++)
            ReadNode(depth + 1).ForEach(it => settings.AddChecked(Under($"{index}", it)));
        // As in .NET's configuration, an empty list or map still has its key.
        if (settings.Count == 0 && depth > 0)
            settings.Add(new("", "", line));
        if (!node.Anchor.IsEmpty)
            _anchors[node.Anchor] = settings;
        return settings;
    }

    private List<Setting> ReadMapping(int depth)
    {
        var (settings, merged, lines) = (
            new List<Setting>(),
            new List<List<Setting>>(),
            new Dictionary<string, long>(ManifestRules.KeyComparer)
        );
        while (!parser.TryConsume<MappingEnd>(out _))
        {
            var line = Line;
            if (!parser.TryConsume<Scalar>(out var key) || key.Value.Length == 0)
                throw new SettingsException(line, "a key must be text; put a value that starts with { in quotes");
            if (key is not { Value: "<<", Style: ScalarStyle.Plain })
            {
                settings.Supersede(lines, key.Value, line, warnings);
                ReadNode(depth + 1).ForEach(it => settings.AddChecked(Under(key.Value, it)));
                continue;
            }
            var isList = parser.TryConsume<SequenceStart>(out _);
            var before = merged.Count;
            while (isList ? !parser.TryConsume<SequenceEnd>(out _) : merged.Count == before)
                merged.Add(ReadNode(depth + 1).FindAll(it => it is not { Key: "", Value: "" }));
        }
        // A merge adds only the top-level keys that neither this mapping nor an earlier merge has.
        foreach (
            var group in merged
                .SelectMany(source => source.GroupBy(it => it.Key.Split(':')[0]))
                .Where(group => lines.TryAdd(group.Key, 0))
        )
            group.ToList().ForEach(settings.AddChecked);
        return settings;
    }
}
