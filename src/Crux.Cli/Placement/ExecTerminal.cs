using System.Runtime.InteropServices;
using System.Threading.Channels;
using Crux.Cli.Text;
using Crux.Contracts.Instances;
using Crux.Linux;
using Crux.Operations.Services;
using Google.Protobuf;

namespace Crux.Cli.Placement;

/// <summary>This process's end of <c>crux exec -t</c>: the keys and the size of its terminal.</summary>
/// <param name="hasKeys">Whether standard input is passed on, which must be a terminal then.</param>
internal sealed class ExecTerminal(bool hasKeys, string? type) : IExecTerminal, IDisposable
{
    /// <summary>With this many reads unsent, the next one waits.</summary>
    private const int MaxQueued = 16;

    private const int ReadBytes = 4096,
        DefaultRows = 24,
        Interrupted = 4,
        TryAgain = 11;
    private const nuint GetSize = 0x5413;

    /// <summary>A <c>struct pollfd</c> that waits for standard input to be readable.</summary>
    private const long InputReadable = 1L << 32;

    private readonly Channel<TerminalInput> _events = Channel.CreateBounded<TerminalInput>(MaxQueued);
    private PosixSignalRegistration? _resizes;
    private RawMode? _raw;

    public TerminalSpec Begin()
    {
        _resizes = PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => Post(new() { Resize = Measure() }));
        return new TerminalSpec(Measure()) { Type = string.IsNullOrEmpty(type) ? "xterm" : type };
    }

    public void Listen()
    {
        if (!hasKeys || _raw is not null)
            return;
        _raw = new RawMode();
        new Thread(ReadKeys) { IsBackground = true }.Start();
    }

    /// <summary>Empty when the terminal has hung up.</summary>
    public ValueTask<TerminalInput> ReadAsync(CancellationToken cancellationToken) =>
        _events.Reader.ReadAsync(cancellationToken);

    public void Dispose()
    {
        _resizes?.Dispose();
        _raw?.Dispose();
    }

    // Of the first standard stream that is a terminal.
    private static TerminalSpec Measure()
    {
        Span<ushort> window = stackalloc ushort[4];
        for (var descriptor = 0; descriptor <= 2; descriptor++)
        {
            if (TerminalSyscalls.Ioctl(descriptor, GetSize, window) == 0 && window[0] > 0 && window[1] > 0)
                return new() { Rows = window[0], Columns = window[1] };
        }
        return new() { Rows = DefaultRows, Columns = Terminal.DefaultWidth };
    }

    // Not through Console, which edits and echoes whole lines itself.
    private void ReadKeys()
    {
        var buffer = new byte[ReadBytes];
        while (true)
        {
            var length = (int)TerminalSyscalls.Read(0, buffer, buffer.Length);
            if (length > 0)
                Post(new() { Keys = ByteString.CopyFrom(buffer, 0, length) });
            else if (length < 0 && Marshal.GetLastPInvokeError() is Interrupted or TryAgain)
                _ = TerminalSyscalls.Poll([InputReadable], 1, Timeout.Infinite);
            else
                break;
        }
        Post(new());
    }

    // Only on a thread that may wait: the reader's own, or that of a signal.
    private void Post(TerminalInput input) => _events.Writer.WriteAsync(input).AsTask().Wait();
}
