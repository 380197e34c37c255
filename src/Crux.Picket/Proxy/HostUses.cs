using Crux.Contracts.Instances;
using Crux.Gateway;

namespace Crux.Picket.Proxy;

/// <summary>The <c>uses</c> of the instances on the machine's network, which share its loopback. It does no IO.</summary>
internal static class HostUses
{
    public static List<HostUse> Of(IEnumerable<(InstanceSpec Spec, uint User)> instances) =>
        [
            .. from instance in instances
            where !instance.Spec.PrivateNetwork
            from use in instance.Spec.Uses
            select new HostUse
            {
                Address = use.Address,
                User = instance.User,
                Caller = UsePorts.CallerOf(instance.Spec),
                Service = use.Service,
                Confined = instance.Spec.Confined,
            },
        ];

    public static string Taken(string address) =>
        $"{address} is in use on this node, so 'uses' can't listen there. Choose another port, or stop what 'ss -tlpn' shows on it.";

    /// <summary>Why an instance with the uses <paramref name="own"/> can't start; null if it can.</summary>
    /// <param name="taken">The addresses that other programs have.</param>
    public static string? FindProblem(List<HostUse> own, List<HostUse> all, IEnumerable<string> taken)
    {
        if (own.Find(use => all.Exists(other => Clash(use, other))) is { } shared)
            return $"{shared.Address} already leads to another service, and without root this node can't tell its instances apart. Choose another port.";
        return own.Select(use => use.Address).Intersect(taken).Select(Taken).FirstOrDefault();
    }

    // Two versions of one service may differ, or none could replace the other.
    private static bool Clash(HostUse one, HostUse other) =>
        (one.Address, one.User) == (other.Address, other.User)
        && (one.Service, HordeNames.HordeOf(one.Caller)) != (other.Service, HordeNames.HordeOf(other.Caller))
        && InstanceName.Parse(one.Caller).Api != InstanceName.Parse(other.Caller).Api;
}
