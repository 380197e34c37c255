using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace Crux.Machines;

/// <summary>
/// Tells the processor which memory will be needed in a moment, so that it waits for many lines at once and not for each after the other.
/// Of ten thousand simulated machines none is in a cache when its turn comes.
/// </summary>
/// <remarks>
/// A hint and no access: nothing is read, a wrong address is no fault, and no result can hang on it. It does nothing but on x86.
/// </remarks>
public static unsafe class Prefetch
{
    /// <summary>What the processor fetches at once.</summary>
    public const int LineBytes = 64;

    // Before the elements of an array stand its type and its length.
    private const int ArrayHeadBytes = 16;

    /// <summary>So many lines from the beginning of an object on. Beyond its end lies what was made next: mostly the lists of its fields.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Lines(object? target, int lines)
    {
        if (target is not null)
            From(Unsafe.As<object, nint>(ref target), lines);
    }

    /// <summary>The lines in which the first so many bytes of an object lie, 192 at most.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Bytes(object? target, int bytes)
    {
        if (target is null)
            return;
        var address = Unsafe.As<object, nint>(ref target);
        From(address, 1);
        if (bytes > LineBytes)
            From(address + LineBytes, 1);
        if (bytes > 2 * LineBytes)
            From(address + (2 * LineBytes), 1);
        From(address + bytes - 1, 1);
    }

    /// <summary>The line in which something begins.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void At<T>(ref readonly T target) => From((nint)Unsafe.AsPointer(in target), 1);

    /// <summary>One element of an array, and the length that is looked at before it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Element<T>(T[] array, int index)
    {
        Lines(array, 1);
        Place(array, index);
    }

    /// <summary>One element and no more.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Place<T>(T[] array, int index) => From(Unsafe.As<T[], nint>(ref array) + ArrayHeadBytes + ((nint)index * Unsafe.SizeOf<T>()), 1);

    /// <summary>The first so many elements of an array.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Elements<T>(T[] array, int count) => Lines(array, 2 + (count * Unsafe.SizeOf<T>() / LineBytes));

    // Into the second cache: the first has room for few lines under way, and a hint that finds none waits as a load does.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void From(nint address, int lines)
    {
        for (var line = 0; Sse.IsSupported && line < lines; line++)
            Sse.Prefetch1((void*)(address + (line * LineBytes)));
    }
}
