using System.IO.Pipelines;
using System.Net.Sockets;
using Crux.Gateway;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Crux.Ingress.Serving;

/// <summary>A client's connection as Kestrel reads and writes it, after any TLS.</summary>
/// <remarks>Kestrel's own transport changes threads twice for each request, and moves a body in parts of 4 KiB.</remarks>
internal sealed class ClientTransport : ConnectionContext, IDuplexPipe
{
    private const int SmallBytes = 4 << 10,
        LargeBytes = 64 << 10;

    /// <summary>With so much unread, the client must wait.</summary>
    private const int MaxUnreadBytes = 1 << 20;

    /// <summary>So long the end of TLS may wait for room. The kernel still sends all that came before it.</summary>
    private static readonly TimeSpan CloseLimit = TimeSpan.FromSeconds(10);

    private static readonly PipeOptions Reading = new(
        readerScheduler: ReaderScheduler.Instance,
        pauseWriterThreshold: MaxUnreadBytes,
        resumeWriterThreshold: MaxUnreadBytes / 2,
        useSynchronizationContext: false
    );

    private static readonly StreamPipeWriterOptions Writing = new(minimumBufferSize: LargeBytes, leaveOpen: true);

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _closed = new();
    private readonly Pipe _input = new(Reading);
    private readonly Socket _socket;
    private readonly SocketEnd _end;
    private readonly Task _receiving;
    private volatile ConnectionAbortedException? _abortReason;

    /// <param name="end">Of that socket. The caller disposes it after <see cref="Ended"/>.</param>
    public ClientTransport(Socket socket, SocketEnd end, ClientConnection client)
    {
        _socket = socket;
        _end = end;
        ConnectionId = RefusalLog.IdOf(client);
        ConnectionClosed = _closed.Token;
        Features.Set(client);
        Output = PipeWriter.Create(new ClientOutput(end, this), Writing);
        Transport = this;
        _receiving = ReceiveAsync();
    }

    /// <summary>Completes when the kernel has its last byte, and nothing uses its socket any more.</summary>
    public Task Ended => _ended.Task;

    public PipeReader Input => _input.Reader;

    public PipeWriter Output { get; }

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override string ConnectionId { get; set; }

    public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

    public override IDuplexPipe Transport { get; set; }

    public override void Abort(ConnectionAbortedException abortReason)
    {
        _abortReason ??= abortReason;
        _end.Reset();
        _input.Writer.CancelPendingFlush();
    }

    public override async ValueTask DisposeAsync()
    {
        await Input.CompleteAsync();
        await EndOutputAsync().WaitAsync(CloseLimit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            // This ends the waiting read. To close the socket under it would reset the connection, and drop the end of the answer.
            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception problem) when (ConnectionEnd.IsBreak(problem))
        {
            _end.Reset();
        }
        await _receiving;
        _closed.Dispose();
        await base.DisposeAsync();
        _ended.TrySetResult();
    }

    private async Task EndOutputAsync()
    {
        await Output.CompleteAsync();
        if (_abortReason is null)
            await _end.GiveAsync(ReadOnlyMemory<byte>.Empty, CancellationToken.None);
    }

    // It reads also while a request waits for its answer, because only that shows that the client has left.
    private async Task ReceiveAsync()
    {
        Exception? reset = null;
        try
        {
            for (var wanted = SmallBytes; ; )
            {
                // A connection that waits holds no buffer.
                await _end.TakeAsync(Memory<byte>.Empty, CancellationToken.None);
                var count = await _end.TakeAsync(_input.Writer.GetMemory(wanted), CancellationToken.None);
                _input.Writer.Advance(count);
                if (
                    count == 0
                    || await ReaderScheduler.FlushAsync(_input.Writer) is not { IsCanceled: false, IsCompleted: false }
                )
                    break;
                wanted = count < SmallBytes ? SmallBytes : 2 * LargeBytes;
            }
        }
        catch (Exception problem)
        {
            // Many clients close without ending TLS first, and that is no reset.
            if (problem.GetBaseException() is SocketException)
                reset = new ConnectionResetException(problem.Message, problem);
        }
        await _input.Writer.CompleteAsync(_abortReason ?? reset);
        await _closed.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
