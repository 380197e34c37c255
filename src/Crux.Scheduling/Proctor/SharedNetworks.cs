using Crux.Intent.Hordes;
using Crux.Scheduling.Changes;

namespace Crux.Scheduling.Proctor;

/// <summary>Finds hordes whose programs may use the network of a node that another horde has too.</summary>
internal static class SharedNetworks
{
    /// <summary>How often one search holds a node against a set. With more nodes and different sets, it takes every n-th node.</summary>
    private const int MaxComparisons = 500_000;

    /// <summary>Further hordes are only counted.</summary>
    private const int MaxNamed = 5;

    /// <summary>Null if there are none.</summary>
    public static Trouble? Find(Situation situation)
    {
        var book = situation.Intent.Hordes;
        // A rule stops nothing that runs.
        var onHost = situation
            .Catalog.Effective.Where(service => service.Statement.Program is { Network.IsPrivate: false, Beside: null })
            .Select(service => service.Horde);
        var open = book
            .Hordes.Values.Select(document => document.Record)
            .Where(AllowsHostNetwork)
            .Select(horde => horde.Horde)
            .Concat(book.Hordes.Count > 1 ? onHost : [])
            .ToHashSet();
        // An exclusive horde shares no node. Hordes with the same set are compared with each node once.
        var groups = book
            .Hordes.Values.Select(document => document.Record)
            .Where(horde => horde.Settings.ExclusiveSinceUnixMs == 0)
            .OrderBy(horde => horde.Horde, StringComparer.Ordinal)
            .GroupBy(horde => horde.Settings.Nodes)
            .Select(alike => new Group(
                [.. alike.Select(horde => horde.Horde)],
                [.. alike.Select(horde => horde.Horde).Where(open.Contains)]
            ))
            .ToList();
        if (groups.Sum(group => group.Hordes.Count) < 2 || groups.TrueForAll(group => group.Open.Count == 0))
            return null;

        var nodes = situation.Book.Nodes.Values;
        var stride = 1 + (int)((long)groups.Count * situation.Book.Nodes.Count / (MaxComparisons + 1));
        var sharing = new HashSet<Group>();
        string? example = null;
        foreach (var node in nodes.Where((node, place) => place % stride == 0 && book.Map.OwnerOf(node.Id) is null))
        {
            var attributes = book.Map.AttributesOf(node.Id);
            var present = groups.FindAll(group => book.Map.Matches(group.Hordes[0], attributes));
            if (
                present.Sum(group => group.Hordes.Count) < 2
                || present.Find(group => group.Open.Count > 0) is not { Open: [var first, ..] }
            )
                continue;
            sharing.UnionWith(present);
            example ??=
                $"The hordes {first} and {present.SelectMany(group => group.Hordes).First(horde => horde != first)} "
                + $"share the node {node.Inventory.Name}";
        }
        return example is null
            ? null
            : Describe(example, [.. groups.Where(sharing.Contains).SelectMany(group => group.Open)]);
    }

    private static bool AllowsHostNetwork(HordeRecord horde) =>
        AdmissionRules.ModeOf(horde.Settings, AdmissionRules.HostNetwork) != AdmissionRules.Deny;

    private static Trouble Describe(string example, List<string> open)
    {
        var names =
            string.Join(", ", open.Take(MaxNamed))
            + (open.Count > MaxNamed ? $" and {open.Count - MaxNamed} more" : "");
        return new()
        {
            Kind = "hordes-share-network",
            Subject = open[0],
            Text =
                $"{example}. A program on a node's own network reaches the ports of others there, also those on 127.0.0.1. "
                + $"These hordes share a node, and allow that or have such a program: {names}.",
            Advice =
                $"Give their services 'network private', then run 'crux horde set {open[0]} --deny host-network'"
                + $"{(open.Count > 1 ? " and the same for the others" : "")}. Or separate their nodes with --nodes or --exclusive.",
        };
    }

    /// <param name="Open">Those that don't deny the rule, or have a program on the node's network.</param>
    private sealed record Group(List<string> Hordes, List<string> Open);
}
