using Crux.Node.Users;
using Crux.System.Load;
using Microsoft.AspNetCore.Connections;

namespace Crux.Node.Tests.Users;

public sealed class MeteredTransportTests
{
    private const int Share = 10, Room = KeptStreams.Free + Share;
    private const uint User = 61_234;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Streams_that_were_given_up_count_until_the_caller_has_read_what_was_sent()
    {
        var (shares, wire) = (new UserShares(Share), new Wire());
        using var streams = new KeptStreams(shares, User);
        await using var connection = new DefaultConnectionContext { Transport = wire };
        var metered = new MeteredTransport(connection, streams);
        byte[] said = [.. HostileDoor.Preface, .. HostileFrames.Calls("/a", [], Room), .. HostileFrames.Resets(Room)];
        foreach (var piece in said.Chunk(7))
        {
            await wire.From.Writer.WriteAsync(piece, Cancelled);
            // What is left lying is not counted anew.
            var read = (await metered.Input.ReadAsync(Cancelled)).Buffer;
            metered.Input.AdvanceTo(read.GetPosition(read.Length / 2), read.End);
        }

        var writing = metered.Output.WriteAsync(new byte[128 * 1024], Cancelled);
        for (var i = 0; i < 5 * KeptStreams.CalmLooks; i++)
            streams.Look();
        Assert.False(shares.TryTake(User));

        wire.To.Reader.AdvanceTo((await wire.To.Reader.ReadAsync(Cancelled)).Buffer.End);
        await writing;
        for (var i = 0; i < 2 * KeptStreams.CalmLooks; i++)
            streams.Look();
        Assert.True(shares.TryTake(User, Share));
    }
}
