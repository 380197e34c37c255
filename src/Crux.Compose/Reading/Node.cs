using System.Text.Json.Nodes;

namespace Crux.Compose.Reading;

/// <summary>A value of a Compose file: text, a list, a map, or nothing.</summary>
/// <param name="Place">For a value in a map, the line of its key.</param>
internal sealed record Node(Place Place)
{
    public string? Text { get; init; }

    public List<Node>? Items { get; init; }

    public OrderedDictionary<string, Node>? Fields { get; init; }

    /// <summary>How a path, a number or a date was written; null for other values.</summary>
    public string? Written { get; init; }

    /// <summary><c>!reset</c> or <c>!override</c>.</summary>
    public string? Tag { get; init; }

    /// <summary>The name of a variable in the text that looks like a secret. Such text must reach neither a list nor a message.</summary>
    public string? Secret { get; init; }

    /// <summary>Whether that variable may stand before the first '=' of the text.</summary>
    public bool MayStartWithSecret { get; init; }

    /// <summary>Whether that variable is required and has no value, so that the text is incomplete.</summary>
    public bool IsMissing { get; init; }

    /// <summary>Whether a part of the text comes from the shell or from a file of variables. Whatever its name, it may be a secret.</summary>
    public bool IsFromOutside { get; init; }

    /// <summary>Where variables from there were filled into the text, in its order.</summary>
    public IReadOnlyList<OuterPart> OuterParts { get; init; } = [];

    /// <summary>The text before its variables were filled in; null if it had none.</summary>
    public string? Unfilled { get; init; }

    /// <summary>A variable that is not set, and that may have given the text a secret part before; null if there is none.</summary>
    public string? UnsetVariable { get; init; }

    /// <summary>Whether a translator has dealt with it.</summary>
    public bool IsTaken { get; set; }

    public bool IsNull => Text is null && Items is null && Fields is null;

    /// <summary>The text in quotes, for a message.</summary>
    public string Quoted => Secret is null ? $"'{Text}'" : $"The value with ${{{Secret}}}";

    /// <summary>Null if this is no map, or the key is missing or has no value.</summary>
    public Node? this[string key] => Fields?.GetValueOrDefault(key) is { IsNull: false } value ? value : null;

    /// <summary>A map at this node's place, without the keys that have no value.</summary>
    public Node Map(params IEnumerable<(string Key, Node? Value)> fields)
    {
        var map = new Node(Place) { Fields = [], Tag = Tag };
        foreach (var (key, value) in fields.Where(field => field.Value is not null))
            map.Fields[key] = value!;
        return map;
    }

    public Node List(IEnumerable<Node> items) => new(Place) { Items = [.. items], Tag = Tag };

    /// <summary>Text that was derived from this node's, and is as secret as that.</summary>
    public Node With(string text) =>
        new(Place)
        {
            Text = text,
            Secret = Secret,
            IsMissing = IsMissing,
            IsFromOutside = IsFromOutside,
            OuterParts = OuterParts.Count == 0 ? [] : OuterPartsOf(text),
            UnsetVariable = UnsetVariable,
            Unfilled = Unfilled,
        };

    /// <summary>The same as the indexer, and notes that the key is dealt with.</summary>
    public Node? Take(string key)
    {
        Fields?.GetValueOrDefault(key)?.IsTaken = true;
        return this[key];
    }

    /// <summary>The same for the key and all that is below it.</summary>
    public Node? TakeAll(string key)
    {
        foreach (var node in Fields?.GetValueOrDefault(key)?.Descend() ?? [])
            node.IsTaken = true;
        return this[key];
    }

    public IEnumerable<Node> Descend() =>
        (Items ?? Fields?.Values.AsEnumerable() ?? []).SelectMany(inner => inner.Descend()).Prepend(this);

    public Node Copy() =>
        this with
        {
            Items = Items?.ConvertAll(item => item.Copy()),
            Fields = Fields is null
                ? null
                : new(Fields.Select(field => KeyValuePair.Create(field.Key, field.Value.Copy()))),
        };

    public string AsText(string key) => Text ?? throw Wrong(key, "a single value");

    /// <summary>Text that may stand in a list or a message.</summary>
    /// <exception cref="ComposeException">It holds a secret.</exception>
    public string AsPlain(string key) =>
        Secret is null
            ? AsText(key)
            : throw new ComposeException(
                Place,
                "secret outside environment",
                $"'{key}' has the value of {Secret}, which looks like a secret, and the role 'view' could read it in the list. "
                    + "Pass it in 'environment' or 'secrets'. If it is no secret, rename the variable."
            );

    /// <summary>The same as a string of khan.</summary>
    public string AsString(string key) => Khan.KhanText.Quote(AsPlain(key));

    public List<Node> AsList(string key) =>
        Items ?? (IsNull ? [] : throw Wrong(key, "a list, with '- ' before each item"));

    public OrderedDictionary<string, Node> AsMap(string key) =>
        Fields ?? (IsNull ? [] : throw Wrong(key, "a map of 'key: value' lines"));

    public bool AsFlag(string key) =>
        AsText(key).ToLowerInvariant() switch
        {
            "true" or "yes" or "y" or "on" => true,
            "false" or "no" or "n" or "off" => false,
            _ => throw Wrong(key, "true or false"),
        };

    public ComposeException Wrong(string key, string expected) =>
        new(Place, "invalid value", $"'{key}' must be {expected}.");

    public JsonNode? ToJson() =>
        Items is not null ? new JsonArray([.. Items.Select(item => item.ToJson())])
        : Fields is not null
            ? new JsonObject(Fields.Select(field => KeyValuePair.Create(field.Key, field.Value.ToJson())))
        : JsonValue.Create(Text);

    // The value of KEY=VALUE keeps its parts. Any other text counts as a whole.
    private List<OuterPart> OuterPartsOf(string text)
    {
        var cut = Text!.Length - text.Length;
        if (!Text.EndsWith(text, StringComparison.Ordinal))
            return [new(OuterParts[0].Variable, 0, text.Length)];
        return
        [
            .. from part in OuterParts
            where part.End > cut
            let start = Math.Max(part.Start, cut)
            select new OuterPart(part.Variable, start - cut, part.End - start),
        ];
    }
}
