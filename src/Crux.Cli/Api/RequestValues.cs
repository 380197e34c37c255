using System.CommandLine;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Crux.Cli.Api;

/// <summary>The parameters of one request, from its path, its query and its JSON body, checked against its route.</summary>
internal sealed class RequestValues
{
    /// <summary>The keys that every route takes in its query.</summary>
    public const string Horde = "horde",
        Timeout = "timeout";

    private const int MaxDepth = 8,
        MaxFiles = 1_000;

    private readonly Dictionary<string, List<string>> _texts = [];
    private readonly Dictionary<string, List<(string Name, byte[] Content)>> _files = [];

    /// <param name="variable">The value in the path.</param>
    /// <exception cref="ApiFault">A key is unknown or given twice, or its value has the wrong type.</exception>
    public RequestValues(ApiRoute route, string variable, IQueryCollection query, ReadOnlyMemory<byte> body)
    {
        if (route.Variable is { } name)
            _texts[name] = [variable];
        foreach (var (key, values) in query.Where(it => it.Key is not (Horde or Timeout)))
        {
            // A view ignores a filter that it does not have.
            if (route.Kind != RouteKind.View || route.Parameters.Any(it => it.Name == key))
                AddTexts(Find(route, key), values.Select(value => value ?? ""));
        }
        if (body.Length > 0)
            ReadBody(route, body);
        if (
            route.Parameters.FirstOrDefault(it =>
                it.IsRequired && TextsOf(it.Name).Count + FilesOf(it.Name).Count == 0
            ) is
            { } missing
        )
            throw ApiFault.BadRequest($"The request lacks '{missing.Name}'. {missing.Description}.");
    }

    /// <summary>A flag is "true" or "false".</summary>
    public IReadOnlyList<string> TextsOf(string name) => _texts.GetValueOrDefault(name) ?? [];

    public string? TextOf(string name) => TextsOf(name) is [var text] ? text : null;

    public bool IsSet(string name) => TextOf(name) == "true";

    public IReadOnlyList<(string Name, byte[] Content)> FilesOf(string name) => _files.GetValueOrDefault(name) ?? [];

    private bool Has(string name) => _texts.ContainsKey(name) || _files.ContainsKey(name);

    private ApiParameter Find(ApiRoute route, string key)
    {
        var names = route.Parameters.Select(it => it.Name).Where(name => name != route.Variable).ToList();
        if (route.Parameters.FirstOrDefault(it => it.Name == key) is not { } parameter)
        {
            throw ApiFault.BadRequest(
                $"{route.Method} {route.Path} has no parameter '{key}'. "
                    + $"It takes {(names.Count > 0 ? $"{string.Join(", ", names)}; and " : "")}{Horde} and {Timeout} in the query."
            );
        }
        return Has(key) ? throw ApiFault.BadRequest($"The request gives '{key}' twice. Leave one out.") : parameter;
    }

    private void AddTexts(ApiParameter parameter, IEnumerable<string> values)
    {
        // In a query, a flag may stand alone.
        var texts = values
            .Select(text =>
                parameter.Kind != ParameterKind.Flag ? text
                : text.Length == 0 ? "true"
                : text.ToLowerInvariant()
            )
            .ToList();
        var isValid = parameter.Kind switch
        {
            ParameterKind.Flag => texts is ["true" or "false"],
            ParameterKind.Whole => texts.TrueForAll(text => long.TryParse(text, out _)),
            var kind => kind == ParameterKind.Text,
        };
        _texts[parameter.Name] = isValid && (parameter.IsMany || texts.Count == 1) ? texts : throw WrongType(parameter);
    }

    private void ReadBody(ApiRoute route, ReadOnlyMemory<byte> body)
    {
        try
        {
            using var document = JsonDocument.Parse(
                body.Span.StartsWith(Encoding.UTF8.Preamble) ? body[3..] : body,
                new() { MaxDepth = MaxDepth }
            );
            if (document.RootElement.ValueKind != JsonValueKind.Object)
                throw ApiFault.BadRequest("The body must be one JSON object, such as {\"wait\": true}.");
            foreach (
                var property in document
                    .RootElement.EnumerateObject()
                    .Where(it => it.Value.ValueKind != JsonValueKind.Null)
            )
                Add(Find(route, property.Name), property.Value);
        }
        // The second comes from a string that is not valid Unicode.
        catch (Exception problem) when (problem is JsonException or InvalidOperationException)
        {
            var place = problem is JsonException { LineNumber: { } line, BytePositionInLine: { } at }
                ? $" at line {line + 1}, byte {at + 1}"
                : "";
            throw ApiFault.BadRequest(
                $"The body is not valid JSON{place}. Send one object in UTF-8, at most {MaxDepth} levels deep."
            );
        }
    }

    private void Add(ApiParameter parameter, JsonElement value)
    {
        List<JsonElement> items =
            parameter.IsMany && value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [value];
        if (parameter.Kind is not (ParameterKind.File or ParameterKind.Folder))
        {
            AddTexts(
                parameter,
                items.Select(item =>
                    item.ValueKind switch
                    {
                        JsonValueKind.String when parameter.Kind != ParameterKind.Flag => item.GetString()!,
                        JsonValueKind.Number => item.GetRawText(),
                        JsonValueKind.True
                        or JsonValueKind.False
                            when parameter.Kind == ParameterKind.Flag || parameter.Symbol is Option<bool?> =>
                            item.GetRawText(),
                        _ => throw WrongType(parameter),
                    }
                )
            );
            return;
        }
        var named =
            parameter.Kind == ParameterKind.File
                ? items.Select((item, index) => (Name: $"{parameter.Name}{(index > 0 ? index : "")}", Value: item))
            : value.ValueKind == JsonValueKind.Object ? value.EnumerateObject().Select(it => (it.Name, it.Value))
            : throw WrongType(parameter);
        _files[parameter.Name] = [.. named.Take(MaxFiles + 1).Select(it => ReadFile(parameter, it.Name, it.Value))];
        if (_files[parameter.Name].Count > MaxFiles)
            throw ApiFault.BadRequest(
                $"'{parameter.Name}' has more than {MaxFiles} files. Publish them as an archive."
            );
    }

    private static (string Name, byte[] Content) ReadFile(ApiParameter parameter, string name, JsonElement file)
    {
        if (file.ValueKind == JsonValueKind.String)
            return (name, Encoding.UTF8.GetBytes(file.GetString()!));
        if (file.ValueKind != JsonValueKind.Object)
            throw WrongType(parameter);
        if (parameter.Kind == ParameterKind.File && Find("name") is { } own)
            name = own.GetString()!;
        return Find("text") is { } text ? (name, Encoding.UTF8.GetBytes(text.GetString()!))
            : Find("base64") is { } encoded && encoded.TryGetBytesFromBase64(out var bytes) ? (name, bytes)
            : throw WrongType(parameter);

        JsonElement? Find(string key) =>
            file.TryGetProperty(key, out var found) && found.ValueKind == JsonValueKind.String ? found : null;
    }

    private static ApiFault WrongType(ApiParameter parameter) =>
        ApiFault.BadRequest(
            $"'{parameter.Name}' takes "
                + parameter.Kind switch
                {
                    ParameterKind.Flag => "true or false.",
                    ParameterKind.Whole => "a whole number.",
                    ParameterKind.File =>
                        "a file's content in the JSON body: its text, or an object with 'name' and either 'text' or 'base64'.",
                    ParameterKind.Folder =>
                        "an object in the JSON body, which maps each path to its text, or to an object with 'base64'.",
                    _ => parameter.IsMany ? "a string, or an array of strings." : "one string.",
                }
        );
}
