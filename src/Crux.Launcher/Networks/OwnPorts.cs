using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Networks;

/// <summary>Tells an instance's listeners from those of other programs, and connects only to its own.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class OwnPorts(IPAddress node)
{
    public const string Taken = "another program listens on it";

    /// <summary>Beyond this, all are forgotten and looked for again.</summary>
    private const int MaxRemembered = 4_096;

    // A program may listen on all addresses, on the node's, or on loopback. Callers get the first.
    private readonly IPAddress[] _addresses =
    [
        .. new[] { node, IPAddress.Loopback, IPAddress.IPv6Loopback }.Distinct(),
    ];
    private readonly ConcurrentDictionary<(int Pid, Listener Listener), bool> _found = [];

    /// <summary>Whether another program has the port on the node's address, or has it on loopback while the instance has it nowhere.</summary>
    public bool IsTaken(InstanceState instance, int port)
    {
        var isOnLoopback = false;
        foreach (var address in _addresses)
        {
            var holder = HolderOf(instance, address, port);
            if (holder == PortHolder.Instance || (holder == PortHolder.Stranger && address.Equals(node)))
                return holder == PortHolder.Stranger;
            isOnLoopback |= holder == PortHolder.Stranger;
        }
        return isOnLoopback;
    }

    /// <exception cref="SocketException">Nothing listens.</exception>
    /// <exception cref="IOException">Only another program does.</exception>
    public async Task<Socket> ConnectAsync(InstanceState instance, int port, CancellationToken cancellationToken)
    {
        Exception? failure = null;
        foreach (var address in _addresses)
        {
            try
            {
                if (await TryConnectAsync(instance, address, port, cancellationToken) is { } socket)
                    return socket;
                failure = new IOException(Taken);
                if (address.Equals(node))
                    break;
            }
            catch (SocketException problem)
            {
                failure ??= problem;
            }
        }
        throw failure!;
    }

    private static bool HasOpen(int pid, Listener listener)
    {
        try
        {
            var name = $"socket:[{listener.Inode}]";
            return Directory
                .EnumerateFileSystemEntries($"/proc/{pid}/fd")
                .Any(path => new FileInfo(path).LinkTarget == name);
        }
        catch (UnauthorizedAccessException)
        {
            // A process may hide its descriptors, so its uid decides. Every process is root's for a moment while it starts.
            return listener.User != 0 && ProcessStat.RunsAs(pid, listener.User);
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static List<int> ProcessesOf(InstanceState instance)
    {
        var members = new Cgroup([.. instance.Cgroups]).Members();
        return members.Count > 0 ? members : ProcessStat.Find((_, stat) => Descends(stat, instance.Pid));
    }

    private static bool Descends(ProcessStat? stat, int main) =>
        stat is not null && (stat.Session == main || (stat.Parent > 1 && Descends(ProcessStat.Of(stat.Parent), main)));

    // Null for a stranger's listener.
    private async Task<Socket?> TryConnectAsync(
        InstanceState instance,
        IPAddress address,
        int port,
        CancellationToken cancellationToken
    )
    {
        var holder = HolderOf(instance, address, port);
        if (holder == PortHolder.Stranger)
            return null;
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        var isOwn = false;
        try
        {
            await socket.ConnectAsync(address, port, cancellationToken);
            // A listener may have appeared since the first look.
            isOwn = holder == PortHolder.Instance || HolderOf(instance, address, port) != PortHolder.Stranger;
            return isOwn ? socket : null;
        }
        finally
        {
            if (!isOwn)
                socket.Dispose();
        }
    }

    private PortHolder HolderOf(InstanceState instance, IPAddress address, int port)
    {
        if (Listener.At(address, port) is not { } listener)
            return PortHolder.Nobody;
        if (ReservedUsers.OwnerOf(listener.User) == instance.User || _found.ContainsKey((instance.Pid, listener)))
            return PortHolder.Instance;
        // Without root, instances share a uid with other programs.
        if (!HasOpen(instance.Pid, listener) && !ProcessesOf(instance).Exists(pid => HasOpen(pid, listener)))
            return Listener.At(address, port) == listener ? PortHolder.Stranger : PortHolder.Nobody;
        if (_found.Count >= MaxRemembered)
            _found.Clear();
        _found[(instance.Pid, listener)] = true;
        return PortHolder.Instance;
    }
}
