using System.Buffers;
using System.Text;
using Crux.Ingress.Forwarding;

namespace Crux.Ingress.Tests.Forwarding;

public sealed class AnswerParserTests
{
    private const string Answer =
        "HTTP/1.1 200 OK\r\nX-A: 1\r\nTransfer-Encoding: chunked\r\n\r\n3;x\r\na\r\n\r\nA\r\n0123456789\r\n0\r\nX-Sum: 2\r\n\r\n";

    [Fact]
    public void An_answer_reads_the_same_wherever_the_network_cuts_it()
    {
        for (var seed = 0; seed < 200; seed++)
            Assert.Equal("200 (X-A, 1) a\r\n0123456789 (X-Sum, 2)", Read(Answer, new(seed)));
    }

    [Fact]
    public void A_damaged_answer_is_read_or_refused_and_nothing_else()
    {
        var random = new Random(121);
        for (var round = 0; round < 5_000; round++)
        {
            var at = random.Next(Answer.Length);
            var damaged = Answer.Remove(at, 1).Insert(at, random.GetString("\r\n :;-f0\0\u00ff", random.Next(20)));
            var problem = Record.Exception(() => Read(damaged, random));
            Assert.True(problem is null or InvalidDataException, $"{problem}\n{damaged}");
        }
    }

    [Theory]
    [InlineData("Content-Length: 1\r\nContent-Length: 2\r\n\r\n")]
    [InlineData("Content-Length: -1\r\n\r\n")]
    [InlineData("Content-Length : 1\r\n\r\n")]
    [InlineData("Transfer-Encoding: gzip, chunked\r\n\r\n")]
    [InlineData("Transfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\n")]
    [InlineData("Transfer-Encoding: chunked\r\n\r\n1\r\nab\r\n")]
    public void An_answer_whose_end_is_not_clear_is_refused(string rest) =>
        Assert.Throws<InvalidDataException>(() => Read($"HTTP/1.1 200 OK\r\n{rest}", new(121)));

    // Null if it does not end.
    private static string? Read(string text, Random random)
    {
        var (bytes, head, data) = (Encoding.Latin1.GetBytes(text), new ResponseHead(), new ArrayBufferWriter<byte>());
        BodyReader? body = null;
        for (int start = 0, end = 0; end < bytes.Length; )
        {
            end = Math.Min(bytes.Length, end + random.Next(1, 9));
            var input = new ReadOnlySequence<byte>(bytes.AsMemory(start..end));
            body ??= head.TryRead(ref input) ? new(head.Length, head.IsChunked) : null;
            body?.Read(ref input, data);
            start = end - (int)input.Length;
        }
        return body is { HasEnded: true }
            ? $"{head.Status} {string.Concat(head.Headers)} {Encoding.Latin1.GetString(data.WrittenSpan)} {string.Concat(body.Trailers ?? [])}"
            : null;
    }
}
