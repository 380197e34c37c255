using System.Runtime.InteropServices;

namespace Crux.Daemon;

/// <summary>The first SIGTERM or SIGINT asks to end; the second ends at once. SIGHUP only asks: a terminal that closes may send two.</summary>
internal sealed class Signals : IDisposable
{
    private const int Interrupt = 2;
    private const int Terminate = 15;

    private readonly CancellationTokenSource _asked = new();
    private readonly PosixSignalRegistration _interrupt;
    private readonly PosixSignalRegistration _terminate;
    private readonly PosixSignalRegistration _hangUp;
    private int _count;

    public Signals()
    {
        _interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, context => Take(context, Interrupt));
        _terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context => Take(context, Terminate));
        _hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Ask);
    }

    /// <summary>Cancelled by the first signal.</summary>
    public CancellationToken Asked => _asked.Token;

    public void Dispose()
    {
        _interrupt.Dispose();
        _terminate.Dispose();
        _hangUp.Dispose();
        _asked.Dispose();
    }

    private void Take(PosixSignalContext context, int number)
    {
        if (Interlocked.Increment(ref _count) > 1)
            Environment.Exit(ExitCode.Signalled + number);
        Ask(context);
    }

    private void Ask(PosixSignalContext context)
    {
        context.Cancel = true;
        _asked.Cancel();
    }
}
