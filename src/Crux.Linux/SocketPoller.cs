using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>
/// Lets one thread sleep in the kernel until one of two sockets has something, its time has come, or another thread wakes it: poll(2) and
/// eventfd(2). The framework would hand each of these on from a thread of its own to one of the pool (ADR 0048).
/// </summary>
/// <remarks>One owner looks and sleeps, and closes the sockets after this; any thread wakes.</remarks>
public sealed partial class SocketPoller : IDisposable
{
    private const short Readable = 1;
    private const int CloseOnExec = 0x80000, NonBlocking = 0x800;
    private const int Interrupted = 4;
    private const int Sockets = 2;

    private readonly SafeFileHandle _bell = NewEvent(0, CloseOnExec | NonBlocking);
    private readonly Watched[] _watched;

    /// <exception cref="IOException">The process may open no more files.</exception>
    public SocketPoller(nint first, nint second)
    {
        if (_bell.IsInvalid)
            throw new IOException($"No event can be opened to wait for datagrams: {Marshal.GetLastPInvokeErrorMessage()}. See 'ulimit -n'.");
        _watched = [new((int)first, Readable), new((int)second, Readable), new((int)_bell.DangerousGetHandle(), Readable)];
    }

    /// <summary>Which of the sockets has a datagram or an error to be read.</summary>
    public (bool First, bool Second) Look() => Poll(Sockets, 0) ? (_watched[0].Happened != 0, _watched[1].Happened != 0) : default;

    /// <summary>Sleeps. May end for no reason.</summary>
    public void Sleep(TimeSpan atMost)
    {
        // Rounded up, or the loop would spin through the rest of a millisecond.
        var milliseconds = (int)Math.Clamp(Math.Ceiling(atMost.TotalMilliseconds), 0, int.MaxValue);
        if (Poll(_watched.Length, milliseconds) && _watched[Sockets].Happened != 0)
            _ = Read(_bell, out _, sizeof(ulong));
    }

    /// <summary>Ends the sleep, or the next one. Does nothing once this is closed.</summary>
    public void Wake()
    {
        try
        {
            _ = Write(_bell, 1, sizeof(ulong));
        }
        catch (ObjectDisposedException)
        {
            // Nobody sleeps any more.
        }
    }

    public void Dispose() => _bell.Dispose();

    private bool Poll(int count, int milliseconds)
    {
        if (_bell.IsClosed)
            return false;
        var ready = Poll(_watched, (nuint)count, milliseconds);
        if (ready < 0 && Marshal.GetLastPInvokeError() != Interrupted)
            throw new IOException($"The sockets can't be waited for: {Marshal.GetLastPInvokeErrorMessage()}.");
        return ready > 0;
    }

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    private static partial SafeFileHandle NewEvent(uint count, int flags);

    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    private static partial int Poll(Span<Watched> watched, nuint count, int milliseconds);

    [LibraryImport("libc", EntryPoint = "read")]
    private static partial nint Read(SafeFileHandle file, out ulong count, nuint bytes);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(SafeFileHandle file, in ulong count, nuint bytes);

    // struct pollfd.
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Watched(int File, short Wanted, short Happened = 0);
}
