using Crux.Gateway;
using Microsoft.AspNetCore.Connections;

namespace Crux.Ingress.Serving;

/// <summary>Writes straight to a client's socket. A write that fails aborts the connection, which is how Kestrel expects to learn of it.</summary>
internal sealed class ClientOutput(SocketEnd end, ConnectionContext connection) : Stream
{
    public override bool CanRead => false;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            // Empty data would end this direction.
            if (!buffer.IsEmpty)
                await end.GiveAsync(buffer, cancellationToken);
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem) || problem is NotSupportedException)
        {
            // Also after a cancellation: a part of the data may be sent, so nothing can follow it.
            connection.Abort(new("The client takes no more.", problem));
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
