using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using Crux.Protos;
using Crux.Protos.Samples;
using Google.Protobuf;

namespace Crux.Client.Tests.Languages;

public sealed class GoTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_Go_client_calls_a_service_and_reads_its_statement()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await node.UntilListedAsync("galumph2", offers => offers.Count == 1, "the service");
        using var go = await GoPeer.StartAsync("call", service.Address.ToString());

        await go.EnrollAsync(
            node,
            new EnrollRequest { Service = "gopher", Destination = ByteString.CopyFrom(service.Pin.Span) }
        );

        Assert.Equal("galumph2_3", ServiceOf(await go.ReadLineAsync()));
        Assert.Equal(
            "galumph2_3",
            TableReply.Parser.ParseFrom(ByteString.FromBase64(await go.ReadLineAsync())).ServedBy
        );
    }

    [Fact]
    public async Task A_Go_server_is_called_and_reads_its_caller_s_statement()
    {
        await using var node = await LocalNode.StartNewAsync();
        using var go = await GoPeer.StartAsync("serve");
        var key = await go.EnrollAsync(node, new EnrollRequest { Service = "galumph2_7" });
        Assert.True(NetAddress.TryParse(await go.ReadLineAsync(), out var address));
        using var point = await node.RegisterAsync("galumph2_7", address, SHA256.HashData(key));
        await using var channel = CruxChannel.For("galumph2", options =>
            (options.Socket, options.ClientName) = (node.Socket, "sharp")
        );

        var reply = await new Galumph.GalumphClient(channel).TableAsync(new TableRequest(), cancellationToken: Cancel);

        Assert.Equal("sharp", ServiceOf(reply.ServedBy));
    }

    [Fact]
    public async Task A_client_that_does_not_ask_for_the_portable_form_gets_the_first_one()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var service = await TestService.StartAsync(node.Socket, "galumph2_3");
        await node.UntilListedAsync("galumph2", offers => offers.Count == 1, "the service");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var own = PinnedCertificate.Create(key, "old");
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(service.Address.ToEndPoint(), Cancel);
        await using var tls = new SslStream(tcp.GetStream());
        byte[]? statement = null;

        await tls.AuthenticateAsClientAsync(
            PinnedCertificate.ClientOptions(own, shown =>
                (statement = PinnedCertificate.StatementOf(shown)) is not null
            ),
            Cancel
        );

        Assert.Equal("galumph2_3", ServiceOf(Convert.ToBase64String(statement!)));
    }

    private static string ServiceOf(string signed) =>
        IdentityStatement
            .Parser.ParseFrom(SignedStatement.Parser.ParseFrom(ByteString.FromBase64(signed)).Statement)
            .Service;
}
