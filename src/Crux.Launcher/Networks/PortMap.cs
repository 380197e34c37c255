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

    /// <summary>An error names so many of the exposed ports.</summary>
    private const int MaxNamed = 10;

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
    /// <param name="wanted">0 for the first, or without a <c>port</c> line for the only one that its image exposes.</param>
    public static int? Reached(InstanceSpec spec, IDictionary<string, int> assigned, int wanted)
    {
        var ports = spec.Ports.Where(port => !port.Udp).ToList();
        // The gateway's own port is not the program's.
        var isOpen =
            spec is { PrivateNetwork: true, AllPorts: true }
            && wanted is <= ushort.MaxValue and not NetworkLayout.GatewayPort;
        if (wanted > 0 && (isOpen || ports.Exists(port => Inside(spec, assigned, port) == wanted)))
            return wanted;
        if (wanted == 0 && ports.Count == 0 && Exposed(spec) is [var only])
            return only;
        // A caller can't know a number that the node has chosen.
        return ports is [var first, ..] && (wanted == 0 || first is { Number: 0, Published: 0 })
            ? Inside(spec, assigned, first)
            : null;
    }

    /// <summary>Why <see cref="Reached"/> found no port, in sentences.</summary>
    public static string ExplainUnreached(InstanceSpec spec, int wanted)
    {
        if (wanted != 0)
            return $"It has no 'port' line for TCP port {wanted}.";
        if (spec is not { PrivateNetwork: true, AllPorts: true })
            return "It has no 'port' line for TCP.";
        var exposed = Exposed(spec);
        var service = HordeNames.LocalOf(InstanceName.Parse(spec.Instance).Api);
        var choices = string.Join(", ", exposed.Take(MaxNamed)) + (exposed.Count > MaxNamed ? " and more" : "");
        return exposed.Count == 0
            ? $"It has no 'port' line for TCP, and its image exposes no port. Add one, or run 'crux connect {service}:PORT'."
            : $"Its image exposes the ports {choices}. Choose one with a 'port' line, or as in 'crux connect {service}:{exposed[0]}'.";
    }

    // EXPOSE opens nothing: it only chooses among ports that are open already.
    private static List<int> Exposed(InstanceSpec spec) =>
        spec is { PrivateNetwork: true, AllPorts: true }
            ? [.. spec.ExposedPorts.Where(port => port != NetworkLayout.GatewayPort)]
            : [];

    private static IPAddress? AddressOf(PortSpec port) =>
        port.Address.Length > 0 ? IPAddress.Parse(port.Address) : null;

    private static IEnumerable<PortSpec> WithLibrary(InstanceSpec spec) =>
        spec.SelfRegistering ? spec.Ports.Append(new PortSpec { Name = Library, Published = 0 }) : spec.Ports;
}
