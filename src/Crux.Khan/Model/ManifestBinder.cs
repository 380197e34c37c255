using System.Globalization;
using Crux.Khan.Syntax;

namespace Crux.Khan.Model;

/// <summary>Puts the values of one service's manifest into its statement.</summary>
public sealed class ManifestBinder(Service service, IReadOnlyDictionary<string, string> values)
{
    private readonly Dictionary<NodeSet, NodeSet> _sets = new(ReferenceEqualityComparer.Instance);

    /// <summary>The first value that is missing or unusable, with what to do and no full stop; null if there is none.</summary>
    public string? Problem { get; private set; }

    /// <summary>The keys that were read, with their values.</summary>
    public SortedDictionary<string, string> Used { get; } = new(StringComparer.Ordinal);

    /// <summary>The statement with its count and its node sets filled in.</summary>
    public Service BindPlacement() =>
        service with
        {
            Count = Bind(service.Count),
            On = service.On is null ? null : Bind(service.On),
            Where = [.. service.Where.Select(Bind)],
            Preferences = [.. service.Preferences.Select(it => it.Set is null ? it : it with { Set = Bind(it.Set) })],
        };

    /// <summary>The text with each <c>${manifest.KEY}</c> as a literal, so that a value is never read as a template. The envoy's keys stay variables.</summary>
    public TemplateText Bind(TemplateText text) =>
        new([
            .. text.Parts.Select(part =>
                part.IsVariable
                && part.Text.StartsWith(TemplateText.ManifestPrefix, StringComparison.Ordinal)
                && part.Text[TemplateText.ManifestPrefix.Length..] is var key
                && !service.Program.EnvoyKeys.Contains(key)
                    ? (Read(key), false)
                    : part
            ),
        ]);

    private Count Bind(Count count)
    {
        switch (count)
        {
            case Count.Manifest { Key: var key }:
                if (
                    !int.TryParse(Read(key).Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                    || number > KhanList.MaxCount
                )
                    Report(key, $"is not a count from 0 to {KhanList.MaxCount}");
                return new Count.Number(number);
            case Count.Size size:
                return new Count.Size(Bind(size.Set));
            case Count.Arithmetic sum:
                return sum with { Left = Bind(sum.Left), Right = Bind(sum.Right) };
            default:
                return count;
        }
    }

    // A set that reads no value stays the same object, so the planner computes it once for all services.
    private NodeSet Bind(NodeSet set)
    {
        if (_sets.TryGetValue(set, out var bound))
            return bound;
        var parts = set.Parts.Select(Bind).ToList();
        return _sets[set] = set switch
        {
            NodeSet.Comparison { ManifestKey: { } key } comparison => comparison with
            {
                Values = ValuesOf(key, comparison.Operator),
                ManifestKey = null,
            },
            _ when parts.SequenceEqual(set.Parts, ReferenceEqualityComparer.Instance) => set,
            NodeSet.Complement complement => complement with { Inner = parts[0] },
            NodeSet.Union union => union with { Sets = parts },
            _ => new NodeSet.Intersection(parts) { Text = set.Text },
        };
    }

    private string[] ValuesOf(string key, string comparison)
    {
        var value = Read(key);
        if (comparison[0] is not ('<' or '>'))
            return comparison == "in" ? value.Split(',', StringSplitOptions.TrimEntries) : [value];
        value = ValueParser.TryParseSize(value)?.ToString(CultureInfo.InvariantCulture) ?? value;
        if (!double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out _))
            Report(key, "is not a number");
        return [value];
    }

    private string Read(string key)
    {
        if (!values.TryGetValue(key, out var value))
            Report(key, "is not set");
        return Used[key] = value ?? "";
    }

    private void Report(string key, string problem) =>
        Problem ??=
            $"'{service.Name}' reads manifest.{key}, which {problem}. Run 'crux manifest set {service.Name} {key}=VALUE'";
}
