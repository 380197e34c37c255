using System.Net;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;

namespace Crux.Gateway;

/// <summary>The names and addresses that one instance knows: those of the services that it uses, and of their instances. It does no IO.</summary>
internal sealed class NameBook(InstanceSpec spec, GatewayFacts facts)
{
    private const string AllPrefix = "tasks.",
        ReverseSuffix = ".in-addr.arpa";

    /// <summary>In seconds. A service's name keeps its address, but its instances come and go.</summary>
    private const byte ServiceTtl = 60,
        InstanceTtl = 1;

    private IEnumerable<NamedInstance> Instances =>
        NamePlaces.Of(spec).Select(it => it.Use.Service).Distinct().SelectMany(InstancesOf);

    /// <summary>Null if other name servers should be asked, and no addresses if the name does not exist.</summary>
    /// <param name="name">In lower case.</param>
    public (uint[] Addresses, byte Ttl)? FindAddresses(string name)
    {
        // Docker also answers NAME.PROJECT_NETWORK, and no other domain ends in a label with an underscore.
        var dot = name.LastIndexOf('.');
        var plain = dot > 0 && name.AsSpan(dot).Contains('_') ? name[..dot] : name;
        return FindExactly(name) ?? (plain == name ? null : FindExactly(plain));
    }

    private (uint[] Addresses, byte Ttl)? FindExactly(string name)
    {
        if (NetworkLayout.NamesOf(spec).FirstOrDefault(it => it.Use.Name == name) is ({ }, var address))
            return ([address], ServiceTtl);
        var all = name.StartsWith(AllPrefix, StringComparison.Ordinal) ? name[AllPrefix.Length..] : null;
        if (spec.Uses.FirstOrDefault(use => use.Name.Length > 0 && use.Name == all) is { } used)
            return ([.. InstancesOf(used.Service).Select(it => it.Address).Distinct()], InstanceTtl);
        return Instances.FirstOrDefault(it => it.Name == name) is { } instance
            ? ([instance.Address], InstanceTtl)
            : null;
    }

    /// <summary>The answer to a reverse look-up; null if other name servers should be asked, and empty if the address has no name.</summary>
    public string? FindName(string reverse)
    {
        var text = reverse.EndsWith(ReverseSuffix, StringComparison.Ordinal) ? reverse[..^ReverseSuffix.Length] : "";
        if (
            text.Split('.') is not [var d, var c, var b, var a]
            || !IPAddress.TryParse($"{a}.{b}.{c}.{d}", out var parsed)
        )
            return null;
        var address = Ipv4.Of(parsed);
        var isOurs =
            InstanceRange.TryParse(facts.State.Instances?.Range ?? "", out var range) is null
            && range.Contains(address);
        return Instances.FirstOrDefault(it => it.Address == address)?.Name
            ?? NamePlaces.Of(spec).FirstOrDefault(it => it.Address == address).Use?.Name
            ?? (isOurs ? "" : null);
    }

    private IReadOnlyList<NamedInstance> InstancesOf(string service) =>
        ProxiedNames.ApplyTo(spec) ? [] : facts.FindInstances(spec.Instance, service);
}
