using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;

namespace Crux.Node.Tests;

/// <summary>Revocation relies on the runtime checking the pin of a resumed TLS session too.</summary>
public sealed class ResumedSessionTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    public async Task A_key_that_is_no_longer_accepted_can_not_come_back_with_its_session(string refusing)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = PinnedCertificate.Create(key, "test");
        var isRevoked = false;
        var server = PinnedCertificate.ServerOptions(certificate, _ => !(isRevoked && refusing == "server"));
        var client = PinnedCertificate.ClientOptions(certificate, _ => !(isRevoked && refusing == "client"));
        await TalkAsync(server, client);
        await TalkAsync(server, client);

        isRevoked = true;

        var failure = await Record.ExceptionAsync(() => TalkAsync(server, client));
        Assert.True(failure is AuthenticationException or IOException, $"{failure}");
    }

    private static async Task TalkAsync(SslServerAuthenticationOptions server, SslClientAuthenticationOptions client)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await Task.WhenAll(ServeAsync(), CallAsync());

        async Task ServeAsync()
        {
            using var connection = await listener.AcceptTcpClientAsync(Cancel);
            await using var tls = new SslStream(connection.GetStream());
            await tls.AuthenticateAsServerAsync(server, Cancel);
            await tls.WriteAsync(new byte[1], Cancel);
            await tls.ShutdownAsync();
        }

        // The ticket for the next session comes with the first bytes.
        async Task CallAsync()
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Cancel);
            await using var tls = new SslStream(connection.GetStream());
            await tls.AuthenticateAsClientAsync(client, Cancel);
            await tls.ReadExactlyAsync(new byte[1], Cancel);
        }
    }
}
