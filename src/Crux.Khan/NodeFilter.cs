using System.Diagnostics.CodeAnalysis;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Khan.Syntax;

namespace Crux.Khan;

/// <summary>A set of nodes outside a list, such as that of a horde. It depends on attributes alone.</summary>
public sealed class NodeFilter
{
    private const int MaxLength = 2_048;

    private readonly NodeSet _set;

    private NodeFilter(NodeSet set) => _set = set;

    internal NodeSet Set => _set;

    /// <summary>Parses a set. Never throws for bad text.</summary>
    public static bool TryRead(
        string text,
        [NotNullWhen(true)] out NodeFilter? filter,
        [NotNullWhen(false)] out string? problem
    )
    {
        (filter, problem) = (null, $"A set has at most {MaxLength} characters.");
        if (text.Length > MaxLength)
            return false;
        try
        {
            var tokens = new TokenReader(
                Lexer
                    .Split(text)
                    .FindAll(token => token.Kind != TokenKind.LineEnd)
                    .ConvertAll(token => token with { Line = 1 })
            );
            var set = new ExpressionParser(tokens, new NamedSets()).Set();
            problem = tokens.IsDone
                ? FindProblem(set)
                : throw tokens.Unexpected("'and', 'or' or the end", "label(edge) and zone == \"a\"", "and", "or");
            filter = problem is null ? new(set) : null;
        }
        catch (SyntaxException error)
        {
            problem = $"{error.Message} {error.Suggestion}";
        }
        return filter is not null;
    }

    /// <summary>Reads a size as a list writes it; null if it is none.</summary>
    public static long? ParseSize(string text) => ValueParser.TryParseSize(text);

    /// <summary>Whether a node with exactly these attributes is in the set.</summary>
    public bool Matches(IReadOnlyDictionary<string, string> attributes) => Matches(_set, attributes.GetValueOrDefault);

    /// <param name="valueOf">The value of an attribute; null if the node lacks it.</param>
    internal static bool Matches(NodeSet set, Func<string, string?> valueOf)
    {
        // A few lines of 'let' can describe an exponentially large tree, so each named set is evaluated once.
        Dictionary<string, bool>? named = null;
        return Holds(set);

        bool Holds(NodeSet part) =>
            part switch
            {
                NodeSet.Label label => valueOf(label.Key) is not null,
                NodeSet.Comparison comparison => SetEvaluator.Holds(
                    comparison,
                    valueOf(comparison.Key == "node" ? "name" : comparison.Key)
                ),
                NodeSet.Complement complement => !Holds(complement.Inner),
                NodeSet.Union => part.Parts.Any(Holds),
                NodeSet.Named { Name: var name } => (named ??= []).TryGetValue(name, out var known)
                    ? known
                    : named[name] = part.Parts.All(Holds),
                _ => part.Parts.All(Holds),
            };
    }

    private static string? FindProblem(NodeSet set) =>
        set switch
        {
            NodeSet.Named { Name: var name } =>
                $"No set is called '{name}'. Write label({name}) for the nodes with that attribute, or name == \"{name}\" for one node.",
            NodeSet.NodesOf or NodeSet.Comparison { ManifestKey: not null } =>
                "This set can't depend on a service or a manifest. Compare attributes with fixed values.",
            _ => set.Parts.Select(FindProblem).FirstOrDefault(problem => problem is not null),
        };
}
