using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Crux.Client.Connect;
using Crux.Listening.Tests;
using Crux.System.Load;
using Google.Protobuf;

namespace Crux.Client.Tests.Hosting;

/// <summary>A caller with the right key, whose address runs out of processor time after its handshake with a service has begun.</summary>
public sealed class OverdrawnTests : IAsyncLifetime
{
    private readonly Spender _spender = new(TimeProvider.System);
    private readonly LocalNode _node = new();
    private TestService _service = null!;
    private X509Certificate2 _right = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        // As in a large flock, whose node has yet to fetch the key of the caller's machine: the service waits for that before it answers.
        _node.Become(_node.Key, host: 0x7F000002);
        _node.View.Expect(2);
        await _node.StartAsync();
        Surroundings.PutUp(_node.Socket, Surroundings.Real with { NewGuard = _ => _spender.Guard });
        _service = await TestService.StartAsync(_node.Socket, "galumph2_3");
        using var line = System.Load.LocalNode.Open(_node.Socket);
        _right = await HostileKeys.SignedAsync(line, ByteString.CopyFrom(_service.Pin.Span), Cancel);
        await Eventually.True(() => new HostileDoor(_service.Address.ToEndPoint()).ShowAsync(_right, Cancel).GetAwaiter().GetResult(), "the right key is let in");
    }

    [Fact]
    public async Task Who_waited_for_the_node_meanwhile_gets_no_answer_to_his_first_words()
    {
        _node.Seek = async hosts =>
        {
            await _spender.OverdrawAsync(hosts[0]);
            return 0;
        };
        await using var tls = new SslStream(new NetworkStream(await ConnectAsync(), ownsSocket: true));

        await Assert.ThrowsAsync<IOException>(() => ShakeHandsAsync(tls));
    }

    [Fact]
    public async Task Certificates_that_come_after_it_are_not_looked_at()
    {
        var socket = await ConnectAsync();
        await using var tls = new SslStream(new HaltingStream(socket, () => _spender.OverdrawAsync(NetAddress.From((IPEndPoint)socket.LocalEndPoint!))));

        await ShakeHandsAsync(tls);

        Assert.False(await IsAnsweredAsync(tls));
    }

    public async ValueTask DisposeAsync()
    {
        await _service.DisposeAsync();
        Surroundings.TakeDown(_node.Socket);
        await _node.DisposeAsync();
        _spender.Dispose();
    }

    // In TLS 1.3 the caller has finished before the server has judged it: only a word from the server tells.
    private static async Task<bool> IsAnsweredAsync(SslStream tls)
    {
        try
        {
            await tls.WriteAsync(HostileDoor.Preface, Cancel);
            return await tls.ReadAsync(new byte[64], Cancel) > 0;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private async Task<Socket> ConnectAsync()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(_service.Address.ToEndPoint(), Cancel);
        return socket;
    }

    private Task ShakeHandsAsync(SslStream tls) => tls.AuthenticateAsClientAsync(PinnedCertificate.ClientOptions(_right, _ => true), Cancel);
}
