using System.Net;
using Crux.Gateway;

namespace Crux.Ingress.Tests.Forwarding;

/// <summary>A server on loopback that runs a script for each connection, and then closes it.</summary>
internal sealed class ScriptedServer : IDisposable
{
    private readonly Acceptor _acceptor = new(new IPEndPoint(IPAddress.Loopback, 0));

    public ScriptedServer(Func<Peer, Task> script) =>
        _ = _acceptor.RunAsync(
            int.MaxValue,
            async socket =>
            {
                using var peer = new Peer(socket);
                await script(peer);
            },
            CancellationToken.None
        );

    public IPEndPoint Address => _acceptor.Address;

    /// <summary>Answers each request with what it has seen of it.</summary>
    public static async Task EchoAsync(Peer peer)
    {
        while (true)
            await EchoAsync(peer, await peer.ReadHeadAsync());
    }

    public static async Task EchoAsync(Peer peer, Peer.Head head) =>
        await peer.AnswerAsync(
            $"{head.Line[..head.Line.LastIndexOf(' ')]}\n{Peer.Describe(head.Fields)}\n{await peer.ReadBodyAsync(head)}"
        );

    public void Dispose() => _acceptor.Dispose();
}
