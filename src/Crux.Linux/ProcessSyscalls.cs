using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>The calls of libc that concern a whole process.</summary>
public static unsafe partial class ProcessSyscalls
{
    /// <param name="arguments">The last must be null.</param>
    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    public static partial int Execute(string path, [In] string?[] arguments);

    [LibraryImport("libc", EntryPoint = "prctl")]
    public static partial int Control(int option, nint second, nint third, nint fourth, nint fifth);

    [LibraryImport("libc", EntryPoint = "prlimit", SetLastError = true)]
    public static partial int ChangeLimit(int pid, int resource, ulong* limits, ulong* previous);

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    public static partial int TrimHeap(nuint keptBytes);
}
