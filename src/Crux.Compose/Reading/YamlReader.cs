using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Crux.Compose.Reading;

/// <summary>Builds the tree of one YAML file from the library's events, with aliases and merge keys expanded.</summary>
internal sealed class YamlReader(string text, string file, Budget budget)
{
    private readonly Parser _parser = new(new StringReader(text));
    private readonly Dictionary<string, (Node Value, int Height)> _anchors = [];
    private int _line = 1;

    /// <summary>One tree for each document.</summary>
    public List<Node> Read()
    {
        var documents = new List<Node>();
        try
        {
            _parser.Consume<StreamStart>();
            while (_parser.TryConsume<DocumentStart>(out _))
            {
                documents.Add(Value(depth: 0));
                _parser.Consume<DocumentEnd>();
            }
        }
        catch (Exception problem) when (problem is YamlException or InvalidOperationException or ArgumentException)
        {
            var line = problem is YamlException yaml ? (int)yaml.Start.Line : _line;
            var reason = problem is YamlException ? $" {problem.Message.TrimEnd('.')}." : "";
            throw new ComposeException(
                new(file, line),
                "invalid YAML",
                $"This is not valid YAML.{reason} Check the indentation and the quotes."
            );
        }
        return documents;
    }

    private static int HeightOf(Node node) =>
        1 + (node.Items ?? node.Fields?.Values.AsEnumerable() ?? []).Select(HeightOf).DefaultIfEmpty().Max();

    private static ComposeException TooDeep(Place place) =>
        new(place, "too large", $"Values nest more than {Budget.MaxDepth} deep. Use fewer levels.");

    private Node Value(int depth)
    {
        var next = _parser.Consume<ParsingEvent>();
        var place = new Place(file, _line = (int)next.Start.Line);
        if (depth > Budget.MaxDepth)
            throw TooDeep(place);
        if (next is AnchorAlias alias)
        {
            if (!_anchors.TryGetValue(alias.Value.Value, out var anchored))
                throw new ComposeException(
                    place,
                    "invalid YAML",
                    "This alias names no earlier anchor. If it is text that starts with *, put it in quotes."
                );
            return depth + anchored.Height > Budget.MaxDepth
                ? throw TooDeep(place)
                : budget.Copy(anchored.Value, place);
        }
        budget.Spend(place, 1, 0);
        var start = (NodeEvent)next;
        var node = start switch
        {
            Scalar { Style: ScalarStyle.Plain } plain when start.Tag != "tag:yaml.org,2002:str" => PlainScalars.Read(
                plain.Value,
                place
            ),
            Scalar scalar => new Node(place) { Text = scalar.Value },
            SequenceStart => List(place, depth),
            _ => Map(place, depth),
        };
        if (start.Tag == "!reset" || start.Tag == "!override")
            node = node with { Tag = start.Tag.Value };
        if (!start.Anchor.IsEmpty)
            _anchors[start.Anchor.Value] = (node, HeightOf(node));
        return node;
    }

    private Node List(Place place, int depth)
    {
        var list = new Node(place) { Items = [] };
        while (!_parser.TryConsume<SequenceEnd>(out _))
            list.Items.Add(Value(depth + 1));
        return list;
    }

    private Node Map(Place place, int depth)
    {
        var map = new Node(place) { Fields = [] };
        var own = new Dictionary<string, int>();
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            var isMerge = _parser.Current is Scalar { Style: ScalarStyle.Plain, Value: "<<" };
            var key = Value(depth + 1);
            var value = Value(depth + 1) with { Place = key.Place };
            var name = key.Written
                ?? key.Text
                ?? throw new ComposeException(key.Place, "invalid YAML", "A key must be text. Put it in quotes.");
            if (isMerge)
            {
                // Of several maps the first wins, and the map's own keys win over all.
                foreach (var (inherited, content) in (value.Items ?? [value]).SelectMany(source => source.AsMap("<<")))
                    map.Fields.TryAdd(inherited, content);
                continue;
            }
            if (!own.TryAdd(name, key.Place.Line))
                throw new ComposeException(
                    key.Place,
                    "invalid YAML",
                    $"Line {own[name]} already has the key '{name}'. Remove one of them."
                );
            map.Fields[name] = value;
        }
        return map;
    }
}
