using System.Buffers;
using System.IO.Pipelines;
using Crux.Listening;

namespace Crux.Client.Tests.Protocol;

public sealed class AuthorityReaderTests
{
    [Fact]
    public async Task Only_the_authority_changes_however_the_bytes_arrive()
    {
        var random = new Random(88);
        for (var round = 0; round < 200; round++)
            Assert.Equal(Conversation("run-2Fa-sock"), await PassAsync(Conversation("run%2Fa.sock"), random));
    }

    [Fact]
    public async Task Random_headers_pass_with_no_change_but_hyphens()
    {
        var random = new Random(89);
        for (var round = 0; round < 5_000; round++)
        {
            var payload = random.GetItems<byte>(
                [0, 1, 2, 5, 0x0F, 0x20, 0x2F, 0x3F, 0x41, 0x7F, 0x80, 0x83, 0xFF],
                random.Next(40)
            );
            byte[] sent = [.. Frame.Preface, .. new Frame(Frame.Headers, (byte)random.Next(256), 1, payload).ToBytes()];

            var passed = await PassAsync(sent, random);

            Assert.Equal(sent.Length, passed.Length);
            Assert.All(sent.Zip(passed), pair => Assert.True(pair.First == pair.Second || pair.Second == '-'));
        }
    }

    private static byte[] Conversation(string authority) =>
        [
            .. Frame.Preface,
            .. new Frame(
                Frame.Headers,
                0,
                1,
                Frame.Literals((":path", "/a/b"), (":authority", authority), ("other", "a%2Fb"))
            ).ToBytes(),
            .. new Frame(Frame.Data, 0, 1, Frame.Literals((":authority", "a%2Fb"))).ToBytes(),
            // With padding and a priority, a change of the table's size, and the name by its index.
            .. new Frame(
                Frame.Headers,
                0x28,
                3,
                [2, 0, 0, 0, 0, 9, 0x3F, 0xE1, 0x1F, 0x83, 0x01, .. Frame.Text(authority), 0, 0]
            ).ToBytes(),
            .. new Frame(Frame.Headers, 0, 5, Frame.Literals((":authority", "[::1]:80"))).ToBytes(),
        ];

    // Reads as Kestrel does: the preface, then whole frames.
    private static async Task<byte[]> PassAsync(byte[] bytes, Random random)
    {
        var pipe = new Pipe(new PipeOptions(minimumSegmentSize: 16));
        var reader = new AuthorityReader(new Duplex(pipe.Reader, pipe.Writer));
        List<byte> passed = [];
        foreach (var chunk in bytes.Chunk(random.Next(1, 60)))
        {
            await pipe.Writer.WriteAsync(chunk, TestContext.Current.CancellationToken);
            var rest = (await reader.ReadAsync(TestContext.Current.CancellationToken)).Buffer;
            while (
                rest.Length >= 9
                && (passed.Count == 0 ? Frame.Preface.Length : 9 + rest.ToArray()[2]) is var length
                && length <= rest.Length
            )
            {
                passed.AddRange(rest.Slice(0, length).ToArray());
                rest = rest.Slice(length);
            }
            reader.AdvanceTo(rest.Start, rest.End);
        }
        return [.. passed];
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
