using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Crux.Linux;

/// <summary>One address of this machine, with the interface that has it.</summary>
/// <param name="Interface">What the system calls the interface.</param>
/// <param name="Address">The address, with port 0.</param>
/// <param name="PrefixLength">The interface's prefix.</param>
/// <param name="IsLoopback">Whether nobody outside can reach it.</param>
public readonly record struct LocalInterface(string Interface, NetAddress Address, int PrefixLength, bool IsLoopback)
{
    private const string Interfaces = "/sys/class/net";

    // IPV6_ADDR_PREFERENCES and IPV6_PREFER_SRC_PUBLIC (RFC 5014), as Linux numbers them.
    private const int AddressPreferences = 72, PreferPublic = 2;

    // Addresses for documentation: nobody has them, so they lie beyond the default route (RFC 5737, RFC 3849).
    internal static readonly IPAddress FarAway = IPAddress.Parse("192.0.2.1"), FarAwayV6 = IPAddress.Parse("2001:db8::1");

    /// <summary>Whether the kernel sends from this address what has no nearer way.</summary>
    public bool IsWayOut { get; init; }

    /// <summary>Whether it is a bridge of containers, or a tunnel: other machines of the flock are hardly behind it.</summary>
    public bool IsInner { get; init; }

    /// <summary>Whether the interface is down or has no carrier. An IPv4 address can be bound all the same.</summary>
    public bool IsDown { get; init; }

    /// <summary>Whether the kernel forwards what arrives on it, so that other machines may use this one as their router.</summary>
    public bool Forwards { get; init; }

    /// <summary>The addresses of all interfaces, in the system's order, without the <see cref="SharedAddresses"/>.</summary>
    public static IReadOnlyList<LocalInterface> List()
    {
        var found = new List<LocalInterface>();
        NetAddress?[] waysOut = [SourceFor(FarAway), SourceFor(FarAwayV6)];
        var sharedBefore = ListShared();
        foreach (var card in NetworkInterface.GetAllNetworkInterfaces())
        {
            // Tunnels and dummies report Unknown, and are up as far as anybody can tell.
            var isDown = card.OperationalStatus is not (OperationalStatus.Up or OperationalStatus.Unknown);
            foreach (var unicast in card.GetIPProperties().UnicastAddresses)
            {
                if (unicast.Address.AddressFamily is not (AddressFamily.InterNetwork or AddressFamily.InterNetworkV6))
                    continue;
                var address = NetAddress.From(unicast.Address, 0);
                found.Add(new(card.Name, address, unicast.PrefixLength, card.NetworkInterfaceType == NetworkInterfaceType.Loopback)
                {
                    IsWayOut = waysOut.Contains(address), IsInner = IsTunnel(card.Name) || IsBridgeOfContainers(card.Name),
                    IsDown = isDown, Forwards = IsForwarding(card.Name),
                });
            }
        }
        // One may have come or gone meanwhile.
        var shared = sharedBefore.Union(ListShared()).ToHashSet();
        return found.FindAll(local => !shared.Contains(local.Address));
    }

    /// <summary><c>eth0 10.0.0.5/24</c>.</summary>
    public override string ToString() => $"{Interface} {Address.ToIPAddress()}/{PrefixLength}";

    // Connecting a UDP socket sends nothing: it only has the kernel choose.
    public static NetAddress? SourceFor(IPAddress far)
    {
        try
        {
            using var socket = new Socket(far.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            // A temporary address (RFC 8981) is nobody's contact, and is gone in a week.
            if (far.AddressFamily == AddressFamily.InterNetworkV6)
                socket.SetRawSocketOption((int)SocketOptionLevel.IPv6, AddressPreferences, BitConverter.GetBytes(PreferPublic));
            socket.Connect(far, 9);
            return NetAddress.From((IPEndPoint)socket.LocalEndPoint!).WithPort(0);
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static List<NetAddress> ListShared()
    {
        if (!OperatingSystem.IsLinux())
            return [];
        try
        {
            using var kernel = new Netlink(Netlink.Routing);
            return SharedAddresses.List(kernel).ConvertAll(shared => NetAddress.From(shared.Address, 0));
        }
        catch (IOException)
        {
            // Without netlink, the list of interfaces is empty too.
            return [];
        }
    }

    private static bool IsForwarding(string name)
    {
        const string Settings = "/proc/sys/net/ipv4/conf";
        static bool IsOn(string card) => File.ReadAllText($"{Settings}/{card}/forwarding").StartsWith('1');
        try
        {
            // For its private networks the launcher turns single interfaces on, and lets them route for nobody else.
            return IsOn(name) && (IsOn("all") || Directory.GetDirectories(Settings, "crux????????").Length == 0);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static bool IsTunnel(string name) => File.Exists($"{Interfaces}/{name}/tun_flags") || Kind(name) == "wireguard";

    // A bridge whose ports are all ends of virtual cables; one with a card, a bond or a VLAN among them leads out.
    private static bool IsBridgeOfContainers(string name) =>
        Directory.Exists($"{Interfaces}/{name}/brif")
        && Directory.EnumerateFileSystemEntries($"{Interfaces}/{name}/brif").Select(port => Path.GetFileName(port)).All(port => !Directory.Exists($"{Interfaces}/{port}/device") && Kind(port) is null);

    private static string? Kind(string name)
    {
        const string Key = "DEVTYPE=";
        try
        {
            return File.ReadLines($"{Interfaces}/{name}/uevent").FirstOrDefault(line => line.StartsWith(Key, StringComparison.Ordinal))?[Key.Length..];
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // It has just gone.
            return null;
        }
    }
}
