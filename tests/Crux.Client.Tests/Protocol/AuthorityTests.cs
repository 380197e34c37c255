using System.Net.Sockets;
using Crux.Testing;

namespace Crux.Client.Tests.Protocol;

public sealed class AuthorityTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_socket_takes_its_path_as_the_authority()
    {
        await using var flock = await TestFlock.StartAsync(nodes: 1, seed: 88, cancellationToken: Cancel);
        foreach (var authority in (string[])["localhost", "run%2Fcrux%2Freeve.sock", "/run/crux/reeve.sock"])
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(flock.Nodes[0].Socket), Cancel);
            await using var stream = new NetworkStream(socket);
            await stream.WriteAsync(
                (byte[])[.. Frame.Preface, .. new Frame(Frame.Settings, 0, 0, []).ToBytes()],
                Cancel
            );

            var literals = Frame.Literals(
                (":path", "/crux.v1.Reeve/WatchNodes"),
                (":authority", authority),
                (":method", "POST"),
                (":scheme", "http"),
                ("content-type", "application/grpc")
            );
            Assert.Equal((authority, Frame.Data), (authority, await CallAsync(stream, 1, literals)));
            // The next call names the same five headers by their places in the dynamic table.
            Assert.Equal(
                (authority, Frame.Data),
                (authority, await CallAsync(stream, 3, [0xC2, 0xC1, 0xC0, 0xBF, 0xBE]))
            );
        }
    }

    /// <summary>Returns the type of the frame that shows how the call went.</summary>
    private static async Task<byte> CallAsync(Stream stream, int id, byte[] headers)
    {
        await stream.WriteAsync(new Frame(Frame.Headers, Frame.EndHeaders, id, headers).ToBytes(), Cancel);
        await stream.WriteAsync(new Frame(Frame.Data, Frame.EndStream, id, new byte[5]).ToBytes(), Cancel);
        while (true)
        {
            var frame = await Frame.ReadAsync(stream, Cancel);
            if (
                frame.Type == Frame.GoAway
                || (
                    frame.Stream == id
                    && frame
                        is { Type: Frame.Data or Frame.Reset }
                            or { Type: Frame.Headers, Flags: Frame.EndHeaders | Frame.EndStream }
                )
            )
                return frame.Type;
        }
    }
}
