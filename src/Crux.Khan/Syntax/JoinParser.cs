using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the <c>join</c> lines of one block.</summary>
internal sealed class JoinParser(TokenReader tokens)
{
    private const int MaxJoins = 250,
        MaxNamesOfLine = 100;
    private const string Example = "join backend as db, postgres";

    private readonly ValueParser _values = new(tokens);
    private readonly List<JoinLine> _lines = [];
    private readonly HashSet<string> _networks = [];

    /// <summary>The settings with one more line.</summary>
    public NetworkSettings Read(NetworkSettings settings)
    {
        var token = tokens.Next;
        var network = Text("the name of a network");
        if (_lines.Count == MaxJoins)
            throw new SyntaxException(token, $"A block has at most {MaxJoins} 'join' lines.", "Remove some.");
        if (!_networks.Add(network))
            throw new SyntaxException(
                token,
                $"The block already joins {token.Quoted}.",
                $"Put all its names on one line: {Example}"
            );
        var names = new List<string>();
        while (tokens.TryTake(names.Count == 0 ? "as" : ","))
        {
            if (names.Count == MaxNamesOfLine)
                throw new SyntaxException(
                    tokens.Next,
                    $"A 'join' line has at most {MaxNamesOfLine} names.",
                    "Remove some."
                );
            names.Add(HostName());
        }
        _lines.Add(new(network, names));
        return settings with { Joins = _lines };
    }

    private string HostName()
    {
        var token = tokens.Next;
        var name = HostParser.HostName(token, Text("a host name"));
        return name != "localhost"
            ? name
            : throw new SyntaxException(token, $"{token.Quoted} can't be used here.", "Choose another name.");
    }

    private string Text(string what) =>
        tokens.Next.Kind is TokenKind.Word or TokenKind.Number
            ? tokens.Take().Text
            : _values.PlainString(what, Example);
}
