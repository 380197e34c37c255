using System.Runtime.InteropServices;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Daemon.Overlay;

/// <summary>The calls of libc that a handover needs and .NET lacks.</summary>
internal static class ProcessCalls
{
    private const int SetParentDeathSignal = 1,
        SigKill = 9,
        LockAloneOrFail = 2 | 4;

    /// <summary>This process's arguments, without the program.</summary>
    public static string[] Arguments => Environment.GetCommandLineArgs()[1..];

    /// <summary>The executable beside this assembly.</summary>
    public static string Program => Path.Combine(AppContext.BaseDirectory, "fulcrum");

    /// <summary>Starts this program anew with the same pid, arguments and environment. Returns only if that fails, with the reason.</summary>
    public static string Reexecute()
    {
        // Under 'dotnet fulcrum.dll' the assembly is an argument.
        string[] command =
            Path.GetFileName(Environment.ProcessPath) == "dotnet"
                ? [Environment.ProcessPath!, .. Environment.GetCommandLineArgs()]
                : [Program, .. Arguments];
        return $"{command[0]} can't be started again: {Execute(command)}.";
    }

    /// <summary>Replaces this process by a program. Returns only if that fails, with the reason.</summary>
    public static string Execute(string[] command)
    {
        _ = ProcessSyscalls.Execute(command[0], [.. command, null]);
        return Marshal.GetLastPInvokeErrorMessage();
    }

    /// <summary>Has the kernel kill this process when its parent ends. It holds for as long as the calling thread lives.</summary>
    public static void EndWithParent() => _ = ProcessSyscalls.Control(SetParentDeathSignal, SigKill, 0, 0, 0);

    public static bool TryLock(SafeFileHandle file) => Libc.Flock(file, LockAloneOrFail) == 0;

    /// <summary>Whether the path belongs to this process's user or to root.</summary>
    public static bool IsOursOrRoots(string path) =>
        Path.Exists(path) && Posix.OwnerOf(path) is var owner && (owner == 0 || owner == Posix.EffectiveUser);
}
