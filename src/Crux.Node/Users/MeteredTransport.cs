using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Crux.Node.Users;

/// <summary>A connection whose frames are counted in <see cref="KeptStreams"/> on their way to Kestrel and from it. Those that begin one stream too many close it, and don't arrive.</summary>
internal sealed class MeteredTransport(ConnectionContext connection, KeptStreams streams) : IDuplexPipe
{
    public PipeReader Input { get; } = new Reader(connection.Transport.Input, connection, streams);

    public PipeWriter Output { get; } = new Writer(connection.Transport.Output, streams);

    private sealed class Reader(PipeReader inner, ConnectionContext connection, KeptStreams streams) : PipeReader
    {
        private readonly FrameScanner _frames = new("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".Length);
        private ReadOnlySequence<byte> _read;
        private long _scannedBytes;

        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) => Counted(await inner.ReadAsync(cancellationToken));

        public override bool TryRead(out ReadResult result)
        {
            if (!inner.TryRead(out result))
                return false;
            result = Counted(result);
            return true;
        }

        public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            (_scannedBytes, _read) = (_read.Slice(consumed).Length, default);
            inner.AdvanceTo(consumed, examined);
        }

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        private ReadResult Counted(ReadResult result)
        {
            _read = result.Buffer;
            foreach (var piece in _read.Slice(_scannedBytes))
            {
                for (var bytes = piece.Span; _frames.TryNext(ref bytes, out var frame);)
                {
                    if (streams.TryReceive(frame))
                        continue;
                    var reason = new ConnectionAbortedException("The user's processes have too many streams.");
                    connection.Abort(reason);
                    throw reason;
                }
            }
            return result;
        }
    }

    private sealed class Writer(PipeWriter inner, KeptStreams streams) : PipeWriter
    {
        private readonly FrameScanner _frames = new(prefaceBytes: 0);
        private Memory<byte> _lent;

        public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

        public override long UnflushedBytes => inner.UnflushedBytes;

        public override Memory<byte> GetMemory(int sizeHint = 0) => _lent = inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public override void Advance(int bytes)
        {
            for (ReadOnlySpan<byte> written = _lent.Span[..bytes]; _frames.TryNext(ref written, out var frame);)
                streams.Send(frame);
            _lent = _lent[bytes..];
            inner.Advance(bytes);
        }

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            var flush = inner.FlushAsync(cancellationToken);
            return flush.IsCompleted ? flush : StalledAsync(flush);
        }

        public override void CancelPendingFlush() => inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);

        private async ValueTask<FlushResult> StalledAsync(ValueTask<FlushResult> flush)
        {
            streams.IsSocketFull = true;
            try
            {
                return await flush;
            }
            finally
            {
                streams.IsSocketFull = false;
            }
        }
    }
}
