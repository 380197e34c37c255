using System.Net;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Networks;

/// <summary>Tells the ports that an instance has on its node from those on which its program listens. It does no IO.</summary>
/// <remarks>On the machine's network they are the same. The argument <c>assigned</c> is the numbers on the node, by name.</remarks>
public static class PortMap
{
    /// <summary>The name of the port that the node publishes for a program with the Crux library.</summary>
    public const string Library = "crux.library";

    /// <summary>Inside, a port with no number gets this plus its place in the spec.</summary>
    private const int FirstChosen = 20_000;

    /// <summary>The ports that the instance needs on its node. The number 0 lets the node choose.</summary>
    public static IReadOnlyList<PortSpec> OnNode(InstanceSpec spec) =>
        !spec.PrivateNetwork
            ? spec.Ports
            :
            [
                .. WithLibrary(spec)
                    .Where(port => port.HasPublished)
                    .Select(port => new PortSpec { Name = port.Name, Number = port.Published }),
            ];

    /// <summary>The numbers on which the program listens, by name.</summary>
    public static IDictionary<string, int> Inside(InstanceSpec spec, IDictionary<string, int> assigned) =>
        spec.PrivateNetwork
            ? spec.Ports.ToDictionary(port => port.Name, port => Inside(spec, assigned, port))
            : assigned;

    public static int Inside(InstanceSpec spec, IDictionary<string, int> assigned, PortSpec port) =>
        !spec.PrivateNetwork || port is { Number: 0, HasPublished: true } ? assigned[port.Name]
        : port.Number > 0 ? port.Number
        : Enumerable
            .Range(FirstChosen, ushort.MaxValue - FirstChosen)
            .Where(number => spec.Ports.All(other => other.Number != number && other.Published != number))
            .ElementAt(spec.Ports.IndexOf(port));

    public static List<PublishedPort> Published(InstanceSpec spec, IDictionary<string, int> assigned) =>
        [.. WithLibrary(spec).Where(port => port.HasPublished).Select(port => Published(spec, assigned, port))];

    public static PublishedPort Published(InstanceSpec spec, IDictionary<string, int> assigned, PortSpec port) =>
        new(port.Udp, assigned[port.Name], Inside(spec, assigned, port), AddressOf(port));

    /// <summary>The port of the node that templates and DNS list; null if there is none.</summary>
    public static int? Listed(InstanceSpec spec, IDictionary<string, int> assigned) =>
        spec.Ports.FirstOrDefault(port => port is { HasPublished: true, Address: "" } || !spec.PrivateNetwork)
            is { } first
            ? assigned[first.Name]
            : null;

    /// <summary>The port that a connection through the gateway reaches; null if the instance declares none like it.</summary>
    /// <param name="wanted">0 for the first.</param>
    public static int? Reached(InstanceSpec spec, IDictionary<string, int> assigned, int wanted)
    {
        var ports = spec.Ports.Where(port => !port.Udp).ToList();
        // The gateway's own port is not the program's.
        var isOpen =
            spec is { PrivateNetwork: true, AllPorts: true }
            && wanted is <= ushort.MaxValue and not NetworkLayout.GatewayPort;
        if (wanted > 0 && (isOpen || ports.Exists(port => Inside(spec, assigned, port) == wanted)))
            return wanted;
        // A caller can't know a number that the node has chosen.
        return ports is [var first, ..] && (wanted == 0 || first is { Number: 0, Published: 0 })
            ? Inside(spec, assigned, first)
            : null;
    }

    private static IPAddress? AddressOf(PortSpec port) =>
        port.Address.Length > 0 ? IPAddress.Parse(port.Address) : null;

    private static IEnumerable<PortSpec> WithLibrary(InstanceSpec spec) =>
        spec.SelfRegistering ? spec.Ports.Append(new PortSpec { Name = Library, Published = 0 }) : spec.Ports;
}
