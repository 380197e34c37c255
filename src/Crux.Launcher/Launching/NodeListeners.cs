using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Opens ports of the node for the gateway, which may not open those below 1024 itself.</summary>
internal static class NodeListeners
{
    private const int Backlog = 4_096;

    /// <param name="text">An address and a port.</param>
    /// <param name="isIpv6Only">Otherwise the IPv6 wildcard includes IPv4.</param>
    /// <exception cref="InstanceRefusedException">It names the program that has the port.</exception>
    public static Socket Open(string text, bool isIpv6Only, bool isUdp)
    {
        if (!IPEndPoint.TryParse(text, out var address) || address.Port == 0)
            throw new InstanceRefusedException("That is not an address with a port.");
        var socket = isUdp
            ? new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp)
            : new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (address.Address.Equals(IPAddress.IPv6Any))
                socket.DualMode = !isIpv6Only;
            socket.Bind(address);
            if (!isUdp)
                socket.Listen(Backlog);
            return socket;
        }
        catch (SocketException problem)
        {
            socket.Dispose();
            throw new InstanceRefusedException(
                problem.SocketErrorCode switch
                {
                    SocketError.AddressAlreadyInUse =>
                        $"Port {address.Port} is in use by {DescribeHolder(address.Port)}.",
                    SocketError.AccessDenied => $"Port {address.Port} needs a launcher that runs as root.",
                    _ => $"Port {address.Port} can't be opened: {problem.Message}.",
                }
            );
        }
    }

    private static string DescribeHolder(int port)
    {
        const string Listening = "0A";
        var sockets = ((string[])["tcp", "tcp6"])
            .Select(name => $"/proc/self/net/{name}")
            .Where(File.Exists)
            .SelectMany(File.ReadLines)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(fields => fields[3] == Listening && fields[1].EndsWith($":{port:X4}", StringComparison.Ordinal))
            .Select(fields => $"socket:[{fields[9]}]")
            .ToHashSet();
        // A published port is held by a socket that does not listen.
        if (sockets.Count == 0)
            return "another program, or is published by an instance";
        return ProcessStat
            .Find((_, _) => true)
            .Order()
            .Select(pid => Describe(pid, sockets))
            .FirstOrDefault(it => it is not null)
            ?? "another program";
    }

    private static string? Describe(int pid, HashSet<string> sockets)
    {
        try
        {
            return Directory
                .EnumerateFileSystemEntries($"/proc/{pid}/fd")
                .Any(path => sockets.Contains(new FileInfo(path).LinkTarget ?? ""))
                ? $"{File.ReadAllText($"/proc/{pid}/comm").Trim()} (pid {pid})"
                : null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
