using Crux.Gateway;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Picket.Proxy;

/// <summary>A connection that travels in a gRPC call, between <c>crux connect</c> and its node.</summary>
public sealed class CallEnd(IAsyncStreamReader<ConnectionPart> reader, IAsyncStreamWriter<ConnectionPart> writer)
    : ConnectionEnd
{
    private ReadOnlyMemory<byte> _unread;
    private bool _hasEnded;

    /// <inheritdoc/>
    protected override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        if (_unread.IsEmpty && !_hasEnded)
        {
            _unread = await reader.MoveNext(cancellationToken)
                ? reader.Current.Data.Memory
                : throw new IOException("The connection was reset.");
            _hasEnded = _unread.IsEmpty;
        }
        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    /// <inheritdoc/>
    protected override ValueTask WriteAsync(ReadOnlyMemory<byte> data, CancellationToken cancellationToken) =>
        new(writer.WriteAsync(new ConnectionPart { Data = UnsafeByteOperations.UnsafeWrap(data) }, cancellationToken));
}
