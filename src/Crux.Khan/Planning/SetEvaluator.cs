using System.Collections;
using System.Globalization;
using System.IO.Enumeration;
using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>Computes node sets and counts for the plan of one service. Callers must not change what it returns.</summary>
/// <param name="nodesOf">The nodes of another service.</param>
internal sealed class SetEvaluator(NodeTable nodes, Func<string, IEnumerable<int>> nodesOf)
{
    private readonly Dictionary<NodeSet, BitArray> _known = new(ReferenceEqualityComparer.Instance);

    public BitArray Active => nodes.Active;

    public IEnumerable<int> NodesOf(string service) => nodesOf(service);

    public BitArray Evaluate(NodeSet set)
    {
        var known = set is NodeSet.Chosen ? nodes.ChosenSets : _known;
        if (known.TryGetValue(set, out var members))
            return members;
        return known[set] = set switch
        {
            NodeSet.Chosen chosen => Filter(node => chosen.Contains(nodes[node].Id)),
            NodeSet.Label label => nodes.Recall(label.Key, () =>
                Filter(node => nodes[node].ValueOf(label.Key) is not null)
            ),
            NodeSet.Comparison comparison => nodes.Recall(KeyOf(comparison), () =>
                Filter(node => Holds(comparison, nodes[node].ValueOf(comparison.Key)))
            ),
            NodeSet.NodesOf other => Filter(NodesOf(other.Service).ToHashSet().Contains),
            NodeSet.Complement complement => new BitArray(Evaluate(complement.Inner)).Not().And(Active),
            NodeSet.Union union => union.Sets.Aggregate(new BitArray(nodes.Count), (sum, part) =>
                sum.Or(Evaluate(part))
            ),
            // An intersection; a named set has one part, and 'all' has none.
            _ => set.Parts.Aggregate(new BitArray(Active), (common, part) => common.And(Evaluate(part))),
        };
    }

    /// <param name="allowed">The number of nodes that a percentage refers to.</param>
    public long Evaluate(Count count, int allowed, NodeSet? within) =>
        count switch
        {
            Count.Number number => number.Value,
            Count.Percent percent => (((long)allowed * percent.Value) + 99) / 100,
            Count.Size size => SizeOf(
                within is null ? Evaluate(size.Set) : new BitArray(Evaluate(size.Set)).And(Evaluate(within))
            ),
            Count.Arithmetic sum => Math.Clamp(
                Apply(Evaluate(sum.Left, allowed, within), sum.Operator, Evaluate(sum.Right, allowed, within)),
                int.MinValue,
                int.MaxValue
            ),
            _ => throw new ArgumentException("Unknown kind of count.", nameof(count)),
        };

    public static int SizeOf(BitArray members)
    {
        var words = new int[(members.Length + 31) / 32];
        members.CopyTo(words, 0);
        return words.Sum(int.PopCount);
    }

    private static string KeyOf(NodeSet.Comparison comparison) =>
        string.Concat(
            comparison
                .Values.Prepend(comparison.Operator)
                .Prepend(comparison.Key)
                .Select(part => $" {part.Length}:{part}")
        );

    private static long Apply(long left, char operation, long right) =>
        operation switch
        {
            '+' => left + right,
            '-' => left - right,
            '*' => left * right,
            _ => right == 0 ? 0 : left / right,
        };

    public static bool Holds(NodeSet.Comparison comparison, string? value)
    {
        if (value is null)
            return comparison.Operator is "!=" or "!~";
        var other = comparison.Values[0];
        return comparison.Operator switch
        {
            "==" or "in" => comparison.Values.Contains(value),
            "!=" => value != other,
            "~" => FileSystemName.MatchesSimpleExpression(other, value, ignoreCase: false),
            "!~" => !FileSystemName.MatchesSimpleExpression(other, value, ignoreCase: false),
            "<" => Number(value) < Number(other),
            "<=" => Number(value) <= Number(other),
            ">" => Number(value) > Number(other),
            _ => Number(value) >= Number(other),
        };
    }

    // NaN makes every comparison false.
    private static double Number(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : double.NaN;

    private BitArray Filter(Func<int, bool> holds) =>
        new BitArray([.. Enumerable.Range(0, nodes.Count).Select(holds)]).And(Active);
}
