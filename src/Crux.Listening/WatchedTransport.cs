using System.IO.Pipelines;

namespace Crux.Listening;

/// <summary>A connection whose bytes reach TLS only while its handshake can pay for them. After the handshake it is the connection itself.</summary>
internal sealed class WatchedTransport(IDuplexPipe transport, MeteredHandshake handshake) : PipeReader, IDuplexPipe
{
    private readonly PipeReader _input = transport.Input;

    public PipeReader Input => this;

    public PipeWriter Output { get; } = transport.Output;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        handshake.IsOver ? _input.ReadAsync(cancellationToken) : ReadWatchedAsync(cancellationToken);

    public override bool TryRead(out ReadResult result)
    {
        handshake.ThrowIfOverdrawn();
        return _input.TryRead(out result);
    }

    public override void AdvanceTo(SequencePosition consumed) => _input.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => _input.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    private async ValueTask<ReadResult> ReadWatchedAsync(CancellationToken cancellationToken)
    {
        var result = await _input.ReadAsync(cancellationToken);
        handshake.ThrowIfOverdrawn();
        return result;
    }
}
