using System.Net;

namespace Crux.Launcher.Networks;

/// <summary>IPv4 addresses as numbers, with their first byte highest.</summary>
public static class Ipv4
{
    public static uint Of(IPAddress address) => NetAddress.From(address, 0).V4Bits;

    public static uint Parse(string text) => Of(IPAddress.Parse(text));

    public static IPAddress ToAddress(uint address) => NetAddress.V4(address, 0).ToIPAddress();

    public static string Format(uint address) => ToAddress(address).ToString();
}
