using Crux.Contracts.Instances;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>Offers the rolling restart that gives addresses to the private instances of release 0.3, or says what it waits for.</summary>
/// <remarks>It runs only when somebody asks for the troubles, and never in a step.</remarks>
internal static class AddressUpgrade
{
    /// <summary>Further services and nodes are only counted.</summary>
    private const int MaxNamed = 10;

    /// <summary>Null if no instance of a service lacks an address.</summary>
    public static Trouble? Find(ProctorSnapshot snapshot)
    {
        // A node that is away counts until it is lost, because it may be in the middle of its upgrade.
        var nodes = snapshot.Situation.Book.Nodes.Values;
        var lacking =
            from node in nodes
            from report in node.Report.Instances
            where report is { Status.LacksAddress: true, Assignment: not null }
            // The instance of a job ends by itself.
            where snapshot.Outcomes.GetValueOrDefault(report.Assignment.Service) is { Job: null }
            select report.Assignment.Service;
        if (lacking.Distinct().Order(StringComparer.Ordinal).ToList() is not [var first, ..] services)
            return null;

        var text = $"Private instances of {List(services)} have no address yet, so their calls go through the gateway.";
        if (NamesOf(nodes.Where(node => !Has(node, NodeNeeds.CurrentLauncher))) is [_, ..] old)
            return Waiting($"the new daemon and launcher on {List(old)}", "Install the new package there.");
        if (NamesOf(nodes.Where(node => Has(node, NodeNeeds.UnprovedLinks))) is [var unproved, ..] all)
            return Waiting($"the links of {List(all)} to answer", $"If this lasts, run 'crux doctor' on {unproved}.");
        var others = services.Count > 1 ? ", and then the same for each of the others, in any order" : "";
        return new()
        {
            Kind = "addresses-ready",
            Subject = first,
            Text = $"{text} All nodes are ready for the rolling restart that gives them one.",
            Advice = $"Run 'crux restart {first} --wait'{others}.",
        };

        Trouble Waiting(string obstacle, string advice) =>
            new()
            {
                Kind = "addresses-wait",
                Subject = first,
                Text = $"{text} The restart that gives them one must wait for {obstacle}.",
                Advice = advice,
            };
    }

    private static bool Has(NodeRecord node, string attribute) => node.Inventory.Attributes.ContainsKey(attribute);

    private static List<string> NamesOf(IEnumerable<NodeRecord> nodes) =>
        [.. nodes.Select(node => node.Inventory.Name).Order(StringComparer.Ordinal)];

    private static string List(List<string> names) =>
        string.Join(", ", names.Take(MaxNamed)) + (names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "");
}
