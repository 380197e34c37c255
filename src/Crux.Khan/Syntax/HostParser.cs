using System.Net;
using System.Net.Sockets;
using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the settings <c>ports</c>, <c>outbound</c>, <c>hostname</c> and <c>host</c>, which only a private network has.</summary>
internal sealed class HostParser(TokenReader tokens)
{
    private const int MaxHosts = 64,
        MaxNameLength = 200,
        MaxLabelLength = 63,
        MaxOwnNameLength = 64;
    private const string HostExample = "host \"nas\" = \"10.0.0.9\", or for the instance's own address: host \"web\"";

    public static readonly string[] Settings = ["ports", "outbound", "hostname", "host"];

    private readonly ValueParser _values = new(tokens);

    /// <summary>The name in lower case.</summary>
    public static string HostName(Token token, string text) =>
        text.Length <= MaxNameLength && text.Split('.').All(IsLabel)
            ? text.ToLowerInvariant()
            : throw new SyntaxException(
                token,
                $"{token.Quoted} is not a host name.",
                "Use letters, digits, '-', '_' and '.'."
            );

    public NetworkSettings Read(string setting, NetworkSettings network)
    {
        if (setting == "ports")
        {
            tokens.Expect("all", "ports all, or for one port: port http = 80");
            return network with { HasAllPorts = true };
        }
        if (setting == "outbound")
        {
            if (tokens.TryTake("link-local"))
                return network with { ReachesLinkLocal = true };
            tokens.Expect("off", "outbound off, or: outbound link-local");
            return network with { IsOutboundOff = true };
        }
        var token = tokens.Next;
        var name = HostName(
            token,
            _values.PlainString("a host name in quotes", setting == "host" ? HostExample : "hostname \"db\"")
        );
        if (setting == "hostname")
        {
            return name.Length <= MaxOwnNameLength
                ? network with
                {
                    HostName = name,
                }
                : throw new SyntaxException(
                    token,
                    $"{token.Quoted} is too long.",
                    $"Use up to {MaxOwnNameLength} characters."
                );
        }
        if (network.Hosts.Count == MaxHosts)
            throw new SyntaxException(token, $"A block has at most {MaxHosts} 'host' lines.", "Remove some.");
        if (network.Names.Any(use => use.Name == name))
            throw new SyntaxException(
                token,
                $"{token.Quoted} conflicts with an earlier 'uses' line.",
                "Change or remove one of them."
            );
        return network with { Hosts = [.. network.Hosts, (name, tokens.TryTake("=") ? HostAddress() : "")] };
    }

    /// <summary>An IPv4 address, with or without quotes.</summary>
    public string Address(string example)
    {
        var token = tokens.Next;
        var text =
            token.Kind == TokenKind.Number ? tokens.Take().Text : _values.PlainString("an IPv4 address", example);
        return NetAddress.TryParse($"{text}:1", out var address) && address.IsV4 && address.ToString() == $"{text}:1"
            ? text
            : throw new SyntaxException(token, $"{token.Quoted} is not an IPv4 address.", $"For example: {example}");
    }

    /// <summary>An IPv6 address in quotes. Without one, it is the address that stands for all.</summary>
    public string Ipv6Address()
    {
        const string Example = "port http = 80 publish 8080 on 127.0.0.1 ipv6 \"::1\"";
        var token = tokens.Next;
        if (token.Kind != TokenKind.String)
            return $"{IPAddress.IPv6Any}";
        return
            IPAddress.TryParse(_values.PlainString("an IPv6 address", Example), out var address)
            && address is { AddressFamily: AddressFamily.InterNetworkV6, IsIPv4MappedToIPv6: false, ScopeId: 0 }
            ? $"{address}"
            : throw new SyntaxException(token, $"{token.Quoted} is not an IPv6 address.", $"For example: {Example}");
    }

    private string HostAddress()
    {
        var text = tokens.Next.Text.Trim('"');
        if (!IPAddress.TryParse(text, out var address) || address.AddressFamily != AddressFamily.InterNetworkV6)
            return Address(HostExample);
        tokens.Take();
        return $"{address}";
    }

    private static bool IsLabel(string label) =>
        label.Length is > 0 and <= MaxLabelLength
        && label[0] != '-'
        && label.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
}
