using Microsoft.AspNetCore.Http;

namespace Crux.Ingress.Policies;

/// <summary>A request's body of unknown length, which fails with 413 beyond a size.</summary>
/// <remarks>Kestrel's own limit counts the headers of chunks too, and closes the connection before a client that still sends can read the answer.</remarks>
internal sealed class LimitedBody(Stream body, long maxBytes) : Stream
{
    private long _readBytes;

    public override bool CanRead => true;

    public override bool CanWrite => false;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = await body.ReadAsync(buffer, cancellationToken);
        _readBytes += count;
        return _readBytes <= maxBytes
            ? count
            : throw new BadHttpRequestException("The body is too large.", StatusCodes.Status413PayloadTooLarge);
    }

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
