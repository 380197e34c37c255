using Crux.Gateway;

namespace Crux.Ingress.Forwarding;

/// <summary>A connection to an instance, as a stream.</summary>
/// <remarks>One read and one write at a time. Disposing ends both directions in good order if it can, so that a tunnel is used again.</remarks>
internal sealed class InstanceStream(ConnectionEnd end) : Stream
{
    private const int ScrapBytes = 512;

    /// <summary>An instance that has not closed its side by then is reset.</summary>
    private static readonly TimeSpan CloseLimit = TimeSpan.FromMilliseconds(250),
        ClosePause = TimeSpan.FromMilliseconds(1);

    private volatile bool _isReading,
        _isWriting,
        _isBroken;
    private int _isDisposed;
    private bool _hasEndedWriting;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _isReading = true;
        try
        {
            DemandOpen();
            return await end.TakeAsync(buffer, cancellationToken);
        }
        catch (Exception problem) when (NoteBreak(problem))
        {
            throw new IOException(problem.Message, problem);
        }
        finally
        {
            _isReading = false;
        }
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        _isWriting = true;
        try
        {
            DemandOpen();
            // Empty data would end this direction.
            if (!buffer.IsEmpty)
                await end.GiveAsync(buffer, cancellationToken);
        }
        catch (Exception problem) when (NoteBreak(problem))
        {
            throw new IOException(problem.Message, problem);
        }
        finally
        {
            _isWriting = false;
        }
    }

    /// <summary>Tells the instance that no more will come. It may still answer.</summary>
    public async Task EndWritingAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            if (!Interlocked.Exchange(ref _hasEndedWriting, true))
                await end.GiveAsync(ReadOnlyMemory<byte>.Empty, cancellationToken);
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
        {
            _isBroken = true;
        }
    }

    /// <summary>Ends the connection so that the instance sees an error. Any thread may call it, and a waiting read or write fails.</summary>
    public void Reset()
    {
        _isBroken = true;
        end.Reset();
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush() { }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing && Interlocked.Exchange(ref _isDisposed, 1) == 0)
            _ = CloseAsync();
        base.Dispose(disposing);
    }

    // The tunnel may be another connection's by now.
    private void DemandOpen() =>
        ObjectDisposedException.ThrowIf(Interlocked.CompareExchange(ref _isDisposed, 0, 0) == 1, this);

    // Returns whether the HTTP client must get an IOException in its place.
    private bool NoteBreak(Exception problem)
    {
        _isBroken = true;
        return ConnectionEnd.IsBreak(problem) && problem is not (IOException or OperationCanceledException);
    }

    private async Task CloseAsync()
    {
        using (end)
        {
            try
            {
                if (_isBroken || _isWriting || !await TryEndAsync())
                    end.Reset();
            }
            catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
            {
                end.Reset();
            }
        }
    }

    private async Task<bool> TryEndAsync()
    {
        using var limit = new CancellationTokenSource(CloseLimit);
        await EndWritingAsync(limit.Token);
        while (_isReading)
            await Task.Delay(ClosePause, limit.Token);
        return !_isBroken && await end.TakeAsync(new byte[ScrapBytes], limit.Token) == 0;
    }
}
