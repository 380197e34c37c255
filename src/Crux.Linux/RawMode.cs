using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>Has the terminal on standard input pass every key on, Ctrl-C included. A signal or a crash restores it too.</summary>
public sealed partial class RawMode : IDisposable
{
    private const int Input = 0,
        AtOnce = 0;

    /// <summary>More than <c>struct termios</c> takes.</summary>
    private const int SettingsBytes = 256;

    private static readonly PosixSignal[] Endings =
    [
        PosixSignal.SIGHUP,
        PosixSignal.SIGINT,
        PosixSignal.SIGQUIT,
        PosixSignal.SIGTERM,
    ];

    private readonly byte[] _before = new byte[SettingsBytes];
    private readonly List<PosixSignalRegistration> _signals;

    /// <exception cref="IOException">Standard input is no terminal.</exception>
    public RawMode()
    {
        if (GetSettings(Input, _before) != 0)
            throw new IOException($"The terminal's settings can't be read: {Marshal.GetLastPInvokeErrorMessage()}.");
        _signals = [.. Endings.Select(signal => PosixSignalRegistration.Create(signal, _ => Restore()))];
        AppDomain.CurrentDomain.UnhandledException += OnEnd;
        AppDomain.CurrentDomain.ProcessExit += OnEnd;
        byte[] raw = [.. _before];
        MakeRaw(raw);
        _ = SetSettings(Input, AtOnce, raw);
    }

    public void Dispose()
    {
        Restore();
        _signals.ForEach(signal => signal.Dispose());
        AppDomain.CurrentDomain.UnhandledException -= OnEnd;
        AppDomain.CurrentDomain.ProcessExit -= OnEnd;
    }

    [LibraryImport("libc", EntryPoint = "tcgetattr", SetLastError = true)]
    private static partial int GetSettings(int descriptor, Span<byte> settings);

    [LibraryImport("libc", EntryPoint = "tcsetattr")]
    private static partial int SetSettings(int descriptor, int when, ReadOnlySpan<byte> settings);

    [LibraryImport("libc", EntryPoint = "cfmakeraw")]
    private static partial void MakeRaw(Span<byte> settings);

    private void OnEnd(object? sender, EventArgs arguments) => Restore();

    // It fails only if the terminal is gone.
    private void Restore() => _ = SetSettings(Input, AtOnce, _before);
}
