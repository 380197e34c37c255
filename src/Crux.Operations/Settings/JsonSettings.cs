using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Crux.Documents;

namespace Crux.Operations.Settings;

/// <summary>Settings in JSON, with comments and trailing commas.</summary>
internal sealed class JsonSettings(byte[] bytes, List<string> warnings)
{
    private static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly List<Setting> _settings = [];
    private (int Offset, long Line) _position = (0, 1);

    public static List<Setting> Read(string text, List<string> warnings) =>
        new JsonSettings(Encoding.UTF8.GetBytes(text), warnings).ReadAll();

    public static string Write(IEnumerable<KeyValuePair<string, string>> values) =>
        new JsonObject(
            values.Select(pair => KeyValuePair.Create<string, JsonNode?>(pair.Key, pair.Value))
        ).ToJsonString(Readable) + "\n";

    private List<Setting> ReadAll()
    {
        var reader = new Utf8JsonReader(
            bytes,
            new JsonReaderOptions
            {
                CommentHandling = JsonCommentHandling.Skip,
                AllowTrailingCommas = true,
                MaxDepth = SettingsFile.MaxDepth,
            }
        );
        try
        {
            if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
                throw new SettingsException(LineOf(reader), "the file must hold one object, such as { \"copies\": 3 }");
            ReadChildren(ref reader, "");
            // Throws if anything follows the object.
            reader.Read();
            return _settings;
        }
        catch (JsonException problem)
        {
            throw new SettingsException(
                (problem.LineNumber ?? 0) + 1,
                $"this is not valid JSON at column {problem.BytePositionInLine + 1}; check quotes, commas, backslashes and brackets"
            );
        }
        catch (InvalidOperationException)
        {
            throw new SettingsException(LineOf(reader), "a \\u escape is not valid Unicode");
        }
    }

    private void ReadChildren(ref Utf8JsonReader reader, string prefix)
    {
        var lines = new Dictionary<string, long>(ManifestRules.KeyComparer);
        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray))
        {
            var (line, isNamed) = (LineOf(reader), reader.TokenType == JsonTokenType.PropertyName);
            var key = prefix + (isNamed ? reader.GetString() : $"{lines.Count}");
            if (ManifestRules.FindProblem(key, "") is { } problem)
                throw new SettingsException(line, problem);
            _settings.Supersede(lines, key, line, warnings);
            if (isNamed)
                reader.Read();
            if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
                ReadChildren(ref reader, $"{key}:");
            else
                _settings.AddChecked(
                    new(
                        key,
                        reader.TokenType is JsonTokenType.String or JsonTokenType.Null
                            ? reader.GetString() ?? ""
                            : Encoding.UTF8.GetString(reader.ValueSpan),
                        line
                    )
                );
        }
        // As in .NET's configuration, an empty array or object still has its key.
        if (lines.Count == 0 && prefix.Length > 0)
            _settings.AddChecked(new(prefix[..^1], "", LineOf(reader)));
    }

    private long LineOf(in Utf8JsonReader reader)
    {
        var offset = (int)reader.TokenStartIndex;
        _position = (offset, _position.Line + bytes.AsSpan(_position.Offset..offset).Count((byte)'\n'));
        return _position.Line;
    }
}
