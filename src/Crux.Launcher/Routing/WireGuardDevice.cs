using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Crux.Launcher.Networks;
using Crux.Linux;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Routing;

/// <summary>An interface to other nodes: the kernel's WireGuard, or else that of wireguard-go.</summary>
/// <remarks>
/// Not thread-safe. It is created on the machine's network and then moved, so its UDP socket stays there and passes no forward chain.
/// Its key is never stored: a new device has a new one, which also tells its peers that their sessions are gone.
/// </remarks>
/// <param name="router">The namespace that has it: the router's, or the machine's own.</param>
/// <param name="inRouter">The interfaces of <paramref name="router"/>.</param>
internal sealed class WireGuardDevice(string name, SafeFileHandle router, Links inRouter)
{
    /// <summary>Packets that wait for wireguard-go. The report counts those that don't fit.</summary>
    private const int QueueLength = 4_096;

    private const int KeyBytes = 32;
    private const string Install = "Run 'apt-get install wireguard-tools wireguard-go'.";

    private Dictionary<ByteString, string> _peers = [];
    private TunnelSockets? _sockets;

    /// <summary>The public key; empty while there is no device.</summary>
    public ByteString Key { get; private set; } = ByteString.Empty;

    public uint Port { get; private set; }

    /// <summary>The packets that wireguard-go has lost in either direction because it was behind.</summary>
    public ulong Drops => inRouter.CountDrops(name) + (_sockets?.Drops ?? 0);

    /// <summary>Makes the device, or takes over that of an earlier launcher. Returns whether it is new to this object.</summary>
    /// <param name="port">If it is taken or 0, a free one is used.</param>
    /// <exception cref="IOException">The machine lacks the programs, or refuses.</exception>
    public bool Ensure(uint port)
    {
        var exists = inRouter.Has(name);
        if (exists && !Key.IsEmpty)
            return false;
        Forget();
        // A wireguard-go that has lost its control socket can't be told of new peers.
        var isNew = !exists || !TryRun(["show", name, "listen-port"]).Succeeded;
        if (isNew)
            Create();
        // Also if the last launcher died before it had set the key.
        if (isNew || Run(["show", name, "public-key"]).StartsWith('('))
            Start(port);
        inRouter.Raise(name);
        Port = uint.Parse(Run(["show", name, "listen-port"]), CultureInfo.InvariantCulture);
        _peers = (isNew ? "" : Run(["show", name, "peers"]))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .ToDictionary(ByteString.FromBase64, _ => "");
        Key = ByteString.FromBase64(Run(["show", name, "public-key"]));
        return true;
    }

    /// <summary>Changes only the peers that differ, so the others keep their sessions.</summary>
    /// <exception cref="IOException">The device refuses.</exception>
    public void SetPeers(IEnumerable<TunnelPeer> peers)
    {
        var wanted = peers.ToDictionary(peer => peer.Key, Describe);
        var removals = _peers.Keys.Except(wanted.Keys).SelectMany(key => new[] { "peer", key.ToBase64(), "remove" });
        if (removals.ToList() is [_, ..] words)
            Run(["set", name, .. words]);
        if (string.Concat(wanted.Values.Except(_peers.Values)) is { Length: > 0 } changes)
            Run(["addconf", name, "/dev/stdin"], changes);
        _peers = wanted;
    }

    /// <summary>wireguard-go exits when its interface is gone.</summary>
    public void Remove()
    {
        inRouter.Delete(name);
        Forget();
        Port = 0;
    }

    /// <inheritdoc cref="TunnelSockets.Enlarge"/>
    public void EnlargeBuffers()
    {
        if (!Key.IsEmpty)
            (_sockets ??= TunnelSockets.Find(name)).Enlarge();
    }

    private static string Describe(TunnelPeer peer) =>
        $"""
            [Peer]
            PublicKey = {peer.Key.ToBase64()}
            Endpoint = {IPEndPoint.Parse(peer.Endpoint)}
            AllowedIPs = {string.Join(", ", peer.Ranges)}

            """;

    private static int? TryBind(uint port)
    {
        using var socket = new Socket(SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.Bind(new IPEndPoint(socket.DualMode ? IPAddress.IPv6Any : IPAddress.Any, (int)port));
            return ((IPEndPoint)socket.LocalEndPoint!).Port;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static string Find(string program) =>
        Spawner.FindTool(program) ?? throw new IOException($"The program {program} is missing. {Install}");

    private void Forget()
    {
        Key = ByteString.Empty;
        _sockets?.Dispose();
        _sockets = null;
    }

    private void Create()
    {
        Find("wg");
        inRouter.Delete(name);
        using var machine = new Links();
        // A launcher may have died before it had moved one. And the wireguard-go of a lost router exits when its socket is gone.
        machine.Delete(name);
        if (new FileInfo($"/var/run/wireguard/{name}.sock") is { Exists: true } socket)
            socket.Delete();
        // wireguard-go returns once its interface exists, and goes on as a process of its own.
        if (!machine.TryCreateWireGuard(name) && NetworkTool.Run(Find("wireguard-go"), [name]) is (false, var output))
            throw new IOException($"wireguard-go does not start: {output.Trim().Split('\n')[^1]}");
        // That process looks for the interface here, so it must have answered once before the move.
        NetworkTool.Run(Find("wg"), ["show", name, "listen-port"]);
        machine.Move(name, router, PathProbe.LargestMtu, QueueLength);
    }

    private void Start(uint port)
    {
        // The device before this one may still be closing.
        SpinWait.SpinUntil(() => TryBind(port) is not null, TimeSpan.FromSeconds(1));
        var settings = $"""
            [Interface]
            PrivateKey = {Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes))}
            ListenPort = {TryBind(port) ?? TryBind(0)}

            """;
        Run(["addconf", name, "/dev/stdin"], settings);
    }

    private (bool Succeeded, string Output) TryRun(string[] arguments, string input = "") =>
        NetworkNamespace.Enter(router, () => NetworkTool.Run(Find("wg"), arguments, input));

    private string Run(string[] arguments, string input = "")
    {
        var (succeeded, output) = TryRun(arguments, input);
        return succeeded ? output.Trim() : throw new IOException($"wg {arguments[0]} fails: {output.Split('\n')[0]}");
    }
}
