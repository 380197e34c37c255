using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;

namespace Crux.Listening;

/// <summary>
/// Lets HTTP/2 clients of a Unix socket send its path as <c>:authority</c>, as gRPC's C core does. Kestrel refuses that and has no
/// option for it, so the value is changed in place before Kestrel reads it.
/// </summary>
public sealed class AuthorityReader(IDuplexPipe transport) : PipeReader, IDuplexPipe
{
    private const int PrefaceBytes = 24;
    private const int FrameHeaderBytes = 9;
    private const byte HeadersFrame = 1;

    /// <summary>Kestrel's limit; it closes the connection on a larger frame.</summary>
    private const int MaxFrameBytes = 16_384;

    private readonly PipeReader _input = transport.Input;
    private ReadOnlySequence<byte> _buffer;

    // Where the next frame that was not looked at begins, counted from the first byte that is not consumed.
    private long _next = PrefaceBytes;

    /// <inheritdoc/>
    public PipeReader Input => this;

    /// <inheritdoc/>
    public PipeWriter Output { get; } = transport.Output;

    /// <summary>The connection middleware.</summary>
    public static ConnectionDelegate Use(ConnectionDelegate next) =>
        connection =>
        {
            connection.Transport = new AuthorityReader(connection.Transport);
            return next(connection);
        };

    /// <inheritdoc/>
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        var result = await _input.ReadAsync(cancellationToken);
        Scan(result.Buffer);
        return result;
    }

    /// <inheritdoc/>
    public override bool TryRead(out ReadResult result)
    {
        if (!_input.TryRead(out result))
            return false;
        Scan(result.Buffer);
        return true;
    }

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _next -= _buffer.Slice(0, consumed).Length;
        _buffer = default;
        _input.AdvanceTo(consumed, examined);
    }

    /// <inheritdoc/>
    public override void CancelPendingRead() => _input.CancelPendingRead();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    private static void Mend(ReadOnlySequence<byte> payload, byte flags)
    {
        if (payload.IsSingleSegment)
        {
            AuthorityField.Mend(MemoryMarshal.AsMemory(payload.First).Span, flags);
            return;
        }
        Span<byte> copy = payload.ToArray();
        AuthorityField.Mend(copy, flags);
        foreach (var segment in payload)
        {
            copy[..segment.Length].CopyTo(MemoryMarshal.AsMemory(segment).Span);
            copy = copy[segment.Length..];
        }
    }

    // Kestrel consumes only whole frames, so every frame is whole here before Kestrel uses it.
    private void Scan(ReadOnlySequence<byte> buffer)
    {
        _buffer = buffer;
        if (_next < 0 || _next > buffer.Length)
            return;
        Span<byte> header = stackalloc byte[FrameHeaderBytes];
        for (var rest = buffer.Slice(_next); rest.Length >= FrameHeaderBytes; )
        {
            rest.Slice(0, FrameHeaderBytes).CopyTo(header);
            var length = (header[0] << 16) | (header[1] << 8) | header[2];
            if (rest.Length < FrameHeaderBytes + length)
                return;
            if (header[3] == HeadersFrame && length <= MaxFrameBytes)
                Mend(rest.Slice(FrameHeaderBytes, length), header[4]);
            rest = rest.Slice(FrameHeaderBytes + length);
            _next += FrameHeaderBytes + length;
        }
    }
}
