using System.Runtime.InteropServices;

namespace Crux.Node.Tests;

/// <summary>A disk that takes every write into its cache, and fails when it is to keep it: the kernel answers each fsync of one thread with EIO (seccomp(2)).</summary>
internal static class FailingDisk
{
    private const int SetSeccomp = 22, SetNoNewPrivileges = 38, ByFilter = 2;
    private const ushort LoadWord = 0x20, JumpIfEqual = 0x15, Return = 0x06;
    private const uint Allow = 0x7FFF_0000, FailWithEio = 0x0005_0005;

    private static uint Fsync => RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 74u : 82u;

    /// <summary>Writes on such a disk; what that throws, or null.</summary>
    public static Exception? Run(Action write)
    {
        var (thrown, isFailing) = (default(Exception), false);
        // A filter can't be taken off: it goes with its thread.
        var thread = new Thread(() => thrown = (isFailing = TryFilter()) ? Record.Exception(write) : null);
        thread.Start();
        thread.Join();
        Assert.True(isFailing, "This kernel takes no seccomp filter.");
        return thrown;
    }

    private static bool TryFilter()
    {
        var steps = GC.AllocateArray<Instruction>(4, pinned: true);
        Instruction[] filter = [new(LoadWord, 0, 0, 0), new(JumpIfEqual, 0, 1, Fsync), new(Return, 0, 0, FailWithEio), new(Return, 0, 0, Allow)];
        filter.CopyTo(steps, 0);
        var isSet = Control(SetNoNewPrivileges, 1, null, 0, 0) == 0 && Control(SetSeccomp, ByFilter, [steps.Length, Marshal.UnsafeAddrOfPinnedArrayElement(steps, 0)], 0, 0) == 0;
        GC.KeepAlive(steps);
        return isSet;
    }

    [DllImport("libc", EntryPoint = "prctl")]
    private static extern int Control(int option, nint mode, nint[]? program, nint fourth, nint fifth);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Instruction(ushort Code, byte IfSo, byte IfNot, uint Value);
}
