using Crux.Intent.Lists;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>The ingress has two TCP ports on each of its nodes, so no service can have those there.</summary>
public static class IngressPorts
{
    /// <summary>The port of the ingress that a program also needs on its node; null if there is none.</summary>
    public static int? FindTaken(IngressSettings ingress, ProgramSettings program)
    {
        var network = program.Network;
        var numbers = network.IsPrivate
            ? network.Ports.Where(port => !port.IsUdp).Select(port => port.Published)
            : program.Ports.Where(port => network.OptionsOf(port.Name)?.IsUdp != true).Select(it => (int?)it.Number);
        // A sidecar may be in the network of its main service, where its own ports are not the node's.
        return program.Beside is not null && !network.IsPrivate
            ? null
            : numbers.FirstOrDefault(number => number == ingress.HttpPort || number == ingress.HttpsPort);
    }

    /// <summary>Why a list can't be applied, if a port is taken on all nodes. Otherwise the planner avoids those of the ingress.</summary>
    public static string? FindConflict(IntentSnapshot intent, AppliedList list)
    {
        var after = intent.With(list);
        if (after.IngressList is not { Ingress: { On: NodeSet.All } ingress } owner)
            return null;
        foreach (var service in owner.Name == list.Name ? after.Services : list.Services)
        {
            if (FindTaken(ingress, service.Statement.Program) is not { } port)
                continue;
            var where = list.Body.Horde.Length > 0 ? "the flock" : $"the list '{owner.Name}'";
            return $"'{service.Name}' needs port {port} of its node, and the ingress has that: {where} has 'ingress on all'. "
                + "Give the service a route in place of that port, in a Compose file with: x-crux: [route \"shop.example\"]. Or choose another port.";
        }
        return null;
    }
}
