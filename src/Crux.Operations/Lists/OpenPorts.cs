using Crux.Intent;
using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Operations.Lists;

/// <summary>Finds the ports of the node that lead around a route's guards, and those that a new private network closes. It does no IO.</summary>
internal sealed class OpenPorts
{
    /// <param name="body">With its confined services.</param>
    /// <param name="applied">Null if the list is new.</param>
    public OpenPorts(ListBody body, ListBody? applied)
    {
        var before = applied is null ? [] : Read(applied).ToDictionary(it => it.Name);
        var services = Read(body);
        foreach (var service in services)
        {
            var earlier = before.GetValueOrDefault(service.Name)?.Program;
            var main = services.FirstOrDefault(it => it.Name == service.Program.Beside) ?? service;
            if (!service.Program.Network.IsPrivate && !main.Program.Network.IsPrivate)
                JudgeHostNetwork(service);
            else
                JudgePrivateNetwork(service, earlier);
        }
    }

    public List<KhanError> Errors { get; } = [];

    public List<string> Warnings { get; } = [];

    private static IReadOnlyList<Service> Read(ListBody body) =>
        KhanList.Read(body.Source, confined: body.Confined).Services;

    // The ports of its guarded routes that are published on all addresses. Who names one address has chosen its callers.
    private static IEnumerable<PortOptions> FindBypasses(ProgramSettings program)
    {
        var ports = program.Ports.Where(port => program.Network.OptionsOf(port.Name) is not { IsUdp: true }).ToList();
        var guarded = program
            .GuardedRoutes.Select(route => ports.Find(port => route.Port is "" || port.Name == route.Port))
            .ToList();
        return ports
            .Where(port => guarded.Exists(it => it.Name == port.Name || (it.Number > 0 && it.Number == port.Number)))
            .Select(port => program.Network.OptionsOf(port.Name))
            .OfType<PortOptions>()
            .Where(options => options is { Published: not null, Address: "" or "0.0.0.0" } or { Ipv6Address: "::" });
    }

    private void JudgeHostNetwork(Service service)
    {
        var program = service.Program;
        if (program.Ports.Count == 0 || !program.GuardedRoutes.Any())
            return;
        var advice = program switch
        {
            { Beside: { } main } => $"Give {main} the line 'network private'.",
            { Network.AsksForHost: true } => "Have it listen on 127.0.0.1 only, or remove 'network host'.",
            _ => "Add the line 'network private', which replaces its instances.",
        };
        Warnings.Add(
            $"{service.Name} is on its node's network, so its ports lead around the guards of its routes. {advice}"
        );
    }

    private void JudgePrivateNetwork(Service service, ProgramSettings? earlier)
    {
        var program = service.Program;
        if (
            earlier is { Beside: null, Ports.Count: > 0, Network.IsPrivate: false }
            && !service.Lines.Any(IsNetworkLine)
        )
            Warnings.Add(
                $"{service.Name} gets a private network, so only its routes, 'uses' and its published ports reach it. For the node's network, add the line 'network host'."
            );
        foreach (var port in FindBypasses(program))
        {
            var problem =
                $"The port {port.Name} of '{service.Name}' is published on all addresses, which leads around the guards of its route.";
            const string Advice = "Don't publish it, or publish it on one address, such as 127.0.0.1.";
            // It is open already, and a refusal would not close it.
            if (earlier is not null && FindBypasses(earlier).Any(it => it.Published == port.Published))
                Warnings.Add($"{problem} {Advice}");
            else
                Errors.Add(ListSurroundings.ErrorAt(service, problem, Advice));
        }

        static bool IsNetworkLine(string line) => line.Contains("network private", StringComparison.OrdinalIgnoreCase);
    }
}
