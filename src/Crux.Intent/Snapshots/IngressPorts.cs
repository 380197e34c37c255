using Crux.Intent.Lists;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>The ingress has its two TCP ports and those of all TCP routes on each of its nodes, so no service can have those there.</summary>
public static class IngressPorts
{
    public static HashSet<int> Of(IngressSettings ingress, IEnumerable<AppliedList> lists) =>
        [ingress.HttpPort, ingress.HttpsPort, .. lists.SelectMany(list => list.RoutedPorts)];

    /// <summary>Whether a change may have moved the ingress, or changed its ports.</summary>
    public static bool MayDiffer(IntentSnapshot before, IntentSnapshot after) =>
        after.IngressList?.Ingress != before.IngressList?.Ingress
        || !after
            .Lists.Values.SelectMany(list => list.RoutedPorts)
            .SequenceEqual(before.Lists.Values.SelectMany(list => list.RoutedPorts));

    /// <summary>The one of <paramref name="ports"/> that a program also needs on its node; null if there is none.</summary>
    public static int? FindTaken(IReadOnlySet<int> ports, ProgramSettings program)
    {
        var network = program.Network;
        var numbers = network.IsPrivate
            ? network.Ports.Where(port => !port.IsUdp).Select(port => port.Published)
            : program.Ports.Where(port => network.OptionsOf(port.Name)?.IsUdp != true).Select(it => (int?)it.Number);
        // A sidecar may be in the network of its main service, where its own ports are not the node's.
        return program.Beside is not null && !network.IsPrivate
            ? null
            : numbers.FirstOrDefault(number => ports.Contains(number ?? 0));
    }

    /// <summary>Why a list can't be applied, if a port is taken on all nodes. Otherwise the planner avoids those of the ingress.</summary>
    public static string? FindConflict(IntentSnapshot intent, AppliedList list)
    {
        var after = intent.With(list);
        if (after.IngressList is not { Ingress: { } ingress } owner)
            return null;
        var isOwner = owner.Name == list.Name;
        var routed = (isOwner ? after.Lists.Values : [list]).SelectMany(it => it.RoutedPorts);
        if (routed.FirstOrDefault(port => port == ingress.HttpPort || port == ingress.HttpsPort) is > 0 and var own)
            return $"'route tcp {own}' needs a port on which the ingress serves HTTP. Choose another port for one of them.";
        if (ingress.On is not NodeSet.All)
            return null;
        var all = Of(ingress, after.Lists.Values);
        var added = list.RoutedPorts.ToHashSet();
        foreach (var service in isOwner || added.Count > 0 ? after.Services : list.Services)
        {
            var ports = isOwner || service.List == list.Name ? all : added;
            if (FindTaken(ports, service.Statement.Program) is not { } port)
                continue;
            var where = list.Body.Horde.Length > 0 ? "the flock" : $"the list '{owner.Name}'";
            var advice =
                port == ingress.HttpPort || port == ingress.HttpsPort
                    ? "Give the service a route in place of that port, in a Compose file with: x-crux: [route \"shop.example\"]. Or choose another port."
                    : $"A line 'route tcp {port}' opens it there. Give the service 'network private' without 'publish', or choose another port.";
            return $"'{service.Name}' needs port {port} of its node, and the ingress has that: {where} has 'ingress on all'. {advice}";
        }
        return null;
    }
}
