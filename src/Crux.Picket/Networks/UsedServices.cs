using System.Security.Cryptography;
using System.Text;
using Crux.Machines.Registry;
using Crux.Picket.Discovery;

namespace Crux.Picket.Networks;

/// <summary>Reads from the registry's answer which nodes to link to for a service. It does no IO.</summary>
internal static class UsedServices
{
    /// <summary>A node links to so many of one service's nodes, so that its cost does not grow with the flock. Each node picks others.</summary>
    public const int MaxNodes = 256;

    /// <param name="before">What was known; at least its horde and service are set.</param>
    public static UsedService Resolve(UsedService before, ReeveAnswer answer, GroupSnapshot view)
    {
        var self = view.Self;
        var entries = answer.Ranked.Offered.Concat(answer.Ranked.LeftOut).Select(offer => offer.Entry).ToList();
        var nodes = entries.Where(entry => AddressOf(entry) is not null).Select(entry => entry.Node).Except([self]);
        // Without a leader the registry knows only a part, so what was known stays.
        var isKept = !answer.IsComplete && before.FullName.Length > 0;
        var all = nodes.Select(node => node.ToString()).Union(isKept ? before.Nodes : []).ToList();
        var chosen = all.Count > MaxNodes ? all.OrderBy(node => Rank(self, node)).Take(MaxNodes) : all;
        var lacksAddress = answer.Ranked.Offered.Any(offer => string.IsNullOrEmpty(AddressOf(offer.Entry)));
        // The gateway still tries the instances of a daemon that is restarting.
        var isUnknown = isKept || entries.TrueForAll(entry => string.IsNullOrEmpty(AddressOf(entry)));
        return new()
        {
            Horde = before.Horde,
            Service = before.Service,
            FullName = isKept ? before.FullName : NameOf(answer.Selector, view.Group),
            Nodes = { chosen.Order(StringComparer.Ordinal) },
            Proxied = lacksAddress || (isUnknown && before.Proxied),
            IsCapped = all.Count > MaxNodes,
        };
    }

    // That of another flock must match no instance here.
    private static string NameOf(Selector selector, string group) =>
        selector.Group.Length == 0 || selector.Group == group ? selector.Name : selector.ToString();

    private static string? AddressOf(ServiceEntry entry) =>
        entry.Labels.Pairs.FirstOrDefault(label => label.Key == Offers.AddressLabel).Value;

    private static ulong Rank(NodeId self, string node) =>
        BitConverter.ToUInt64(SHA256.HashData(Encoding.ASCII.GetBytes($"{self}{node}")));
}
