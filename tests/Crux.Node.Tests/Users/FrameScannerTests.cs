using Crux.Node.Users;

namespace Crux.Node.Tests.Users;

public sealed class FrameScannerTests
{
    [Fact]
    public void The_same_heads_are_found_however_the_bytes_are_cut()
    {
        // What looks like a head within a frame is none, and the first bit of a number means nothing.
        byte[] wire =
        [
            7, 7, 7,
            0, 1, 2, 1, 4, 0, 0, 0, 1, .. new byte[258],
            0, 0, 0, 0, 1, 0x80, 0, 1, 3,
            0, 0, 4, 8, 0, 0, 0, 0, 0, 0x80, 0, 2, 0,
            0, 0, 4, 3, 0, 0, 0, 0, 5, 0, 0, 0, 8,
        ];

        for (var size = 1; size <= wire.Length; size++)
        {
            var scanner = new FrameScanner(prefaceBytes: 3);
            var found = new List<FrameHead>();
            foreach (var piece in wire.Chunk(size))
            {
                for (ReadOnlySpan<byte> bytes = piece; scanner.TryNext(ref bytes, out var head);)
                    found.Add(head);
            }
            Assert.Equal([new(FrameHead.Headers, 4, 1, 258), new(FrameHead.Data, 1, 259), new(FrameHead.WindowUpdate, 0, 0, 512), new(FrameHead.Reset, 0, 5, 4)], found);
        }
    }
}
