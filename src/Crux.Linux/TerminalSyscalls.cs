using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>The calls of libc on the standard streams, which have numbers and no handles.</summary>
public static partial class TerminalSyscalls
{
    [LibraryImport("libc", EntryPoint = "ioctl")]
    public static partial int Ioctl(int descriptor, nuint request, Span<ushort> window);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    public static partial nint Read(int descriptor, Span<byte> buffer, nint count);

    [LibraryImport("libc", EntryPoint = "poll")]
    public static partial int Poll(Span<long> entries, nuint count, int milliseconds);
}
