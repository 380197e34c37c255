using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>The <c>let</c> statements of a list, and the places that use them.</summary>
internal sealed class NamedSets
{
    /// <summary>The set is null where the statement has an error.</summary>
    public SortedDictionary<string, (Token Name, NodeSet? Set)> Definitions { get; } = new(StringComparer.Ordinal);

    /// <summary>The text of each <c>let</c>, with standard spacing.</summary>
    public SortedDictionary<string, string> Lines { get; } = new(StringComparer.Ordinal);

    public List<(Token Name, NodeSet.Named Set)> Uses { get; } = [];
}
