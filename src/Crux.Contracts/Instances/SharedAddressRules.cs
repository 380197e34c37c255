using System.Net;

namespace Crux.Contracts.Instances;

/// <summary>Which addresses the ingress nodes can share, and whether a node's consent allows one. It does no IO.</summary>
/// <remarks>An address opens no port that the machine's firewall closes, so a node allows all until its consent names some.</remarks>
public static class SharedAddressRules
{
    /// <summary>In one <c>ingress</c> statement, and so on one node.</summary>
    public const int MaxAddresses = 8;

    /// <summary>The line of a consent file that allows no address.</summary>
    public const string None = $"{Word} none";

    private const string Word = "address";

    /// <summary>Null unless the text is the address of a single host, written in full.</summary>
    public static IPAddress? Read(string text)
    {
        // The parser also takes brackets, a port and a zone, and would drop them.
        var isBare = text.All(c => char.IsAsciiHexDigit(c) || c is '.' or ':');
        if (!isBare || !IPAddress.TryParse(text, out var parsed))
            return null;
        if (!NetAddress.IsSpelledOut(parsed, text) || !NetAddress.IsPlain(parsed))
            return null;
        var address = NetAddress.From(parsed, 0);
        var isReserved = address.IsV4 && address.V4Bits >> 24 is 0 or >= 240;
        var isSpecial = address.IsAny || address.IsLoopback || address.IsLinkLocal || address.IsMulticast;
        return isReserved || isSpecial ? null : parsed;
    }

    /// <summary>The line of a consent file that allows this address.</summary>
    public static string GrantOf(IPAddress address) => $"{Word} \"{address}\"";

    /// <summary>The grant of a line such as <c>address "10.0.0.100"</c>; null if it is no such line.</summary>
    public static string? ReadGrant(string[] words) =>
        words switch
        {
            [Word, "none"] => None,
            [Word, ['"', .. var text, '"']] when Read(text) is { } address => GrantOf(address),
            _ => null,
        };

    public static bool IsAllowed(IPAddress address, IReadOnlyCollection<string> grants) =>
        grants.Contains(GrantOf(address)) || !grants.Any(grant => grant.StartsWith(Word, StringComparison.Ordinal));
}
