using System.Collections.ObjectModel;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan.Model;

namespace Crux.Operations.Consents;

/// <summary>Finds the fewest and narrowest lines that a consent file lacks. It does no IO.</summary>
public static class MissingConsents
{
    /// <summary>What a service needs: for each of its lines the grants of which one is enough, the narrowest last.</summary>
    public static IEnumerable<(string Service, List<string> Enough)> NeedsOf(Service service)
    {
        var binder = new ManifestBinder(service, ReadOnlyDictionary<string, string>.Empty);
        var spec = new SpecMapper(binder).Map(service.Program, new ListArtifact { Exec = ListFormat.ImageExec });
        // As every service that is applied now.
        spec.Confined = true;
        var ports = spec.Ports.Select(port => PortConsent.NeedsOf(spec, port)).Where(enough => enough.Count > 0);
        return ConsentRules.NeedsOf(spec.Container).Concat(ports).Select(enough => (service.Name, enough));
    }

    /// <param name="granted">What the node consents to already.</param>
    public static List<ConsentLineJson> Find(
        IEnumerable<(string Service, List<string> Enough)> needs,
        IReadOnlyCollection<string> granted
    )
    {
        var open = needs.Where(need => !need.Enough.Exists(granted.Contains)).ToList();
        var narrowest = open.Select(need => need.Enough[^1]).ToHashSet();
        // The widest comes first, so a path that lies inside another of these gets no line of its own.
        return
        [
            .. open.GroupBy(need => need.Enough.First(narrowest.Contains), need => need.Service)
                .OrderBy(line => line.Key, StringComparer.Ordinal)
                .Select(line => new ConsentLineJson(
                    line.Key,
                    [.. line.Where(name => name.Length > 0).Distinct()],
                    Explain(line.Key)
                )),
        ];
    }

    private static string Explain(string line) =>
        line.Split(' ') switch
        {
            ["mount", "\"/\"", ..] => "read what every user of this machine may read",
            ["mount", .., "read-only"] => "read every file and use every socket below it, as root",
            ["mount", ..] => "read and change every file below it, as root",
            ["device", ..] => "read and write that device",
            ["capability", ..] => "use that capability on what the container owns",
            ["pid", ..] => "see this machine's processes and their arguments",
            [ConsentRules.HostGateway] => "connect to the ports of this machine",
            _ => "be reached on that port, whatever the firewall says",
        };
}
