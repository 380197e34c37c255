using System.Net;

namespace Crux.Ingress.Policies;

/// <summary>Some ranges of IP addresses. Immutable.</summary>
internal sealed class AddressRanges(IEnumerable<string> ranges)
{
    private readonly IPNetwork[] _ranges = [.. ranges.Select(range => IPNetwork.Parse(range))];

    /// <summary>An IPv4 address in its own form, also if a socket or a header has it as IPv6.</summary>
    public static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    public bool Contains(IPAddress address)
    {
        foreach (var range in _ranges)
        {
            if (range.Contains(address))
                return true;
        }
        return false;
    }
}
