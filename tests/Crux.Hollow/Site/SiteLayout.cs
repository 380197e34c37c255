using System.Net;

namespace Crux.Hollow.Site;

/// <summary>The names, racks and addresses of a site's hollow nodes. They are numbered from 0, in the order of their ids.</summary>
internal sealed record SiteLayout(int Nodes)
{
    /// <summary>
    /// The nodes of process 0. They have the exclusive service, whose lease must not wait behind the work of thousands of other nodes.
    /// </summary>
    public const string QuietNodes = "h000?";

    /// <summary>From this size on the nodes would keep two cores busy for longer than they wait, unless they come more slowly.</summary>
    public const int HugeSite = 5_500;

    private const int NodesPerRack = 40,
        MinRacks = 10,
        NodesPerSubnet = 250,
        QuietCount = 10;

    /// <summary>Their sockets stay below a limit of 20,000 open files.</summary>
    private const int NodesPerProcess = 2_500;

    /// <summary>Each runs a range of numbers, on a host of its own.</summary>
    public int Processes => 1 + Math.Max(2, (Nodes + NodesPerProcess - 1) / NodesPerProcess);

    public int Racks => Math.Max(MinRacks, Nodes / NodesPerRack);

    public IEnumerable<int> All => Enumerable.Range(0, Nodes);

    /// <summary>The addresses of one process's nodes.</summary>
    public static string RangeOf(int process) => $"10.{80 + process}.0.0/16";

    public static string NameOf(int node) => $"h{node:0000}";

    public int ProcessOf(int node) => node < QuietCount ? 0 : 1 + (node * (Processes - 1) / Nodes);

    public int RackOf(int node) => node % Racks;

    public string RackNameOf(int node) => $"rack{RackOf(node)}";

    public IPAddress AddressOf(int node) =>
        new([10, (byte)(80 + ProcessOf(node)), (byte)(node / NodesPerSubnet), (byte)(1 + (node % NodesPerSubnet))]);

    public static int NumberOf(IPAddress address)
    {
        var bytes = address.MapToIPv4().GetAddressBytes();
        return (bytes[2] * NodesPerSubnet) + bytes[3] - 1;
    }
}
