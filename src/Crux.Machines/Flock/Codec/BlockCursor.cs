using System.Runtime.CompilerServices;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Codec;

/// <summary>
/// Writes and reads block ids that come in order, as they mostly do: one byte where a block lies near the one before, eight where it lies in the
/// same /64 of IPv6.
/// </summary>
internal struct BlockCursor
{
    /// <summary>A block's id at its longest.</summary>
    public const int MaxBytes = 1 + RecordCodec.MaxBlockBytes;

    private const byte Whole = 0;
    private const byte Same = 1;
    private const byte Beside = byte.MaxValue;

    // The last id, in parts: one is changed for each block, and to read them as one right after that would stall the processor.
    private ulong _high;
    private ulong _low;
    private ushort _port;
    private bool _hasBegun;

    private readonly BlockId Last => new(_high, _low, _port);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write(ref WireWriter writer, BlockId block)
    {
        var form = _hasBegun ? FormOf(Last, block) : Whole;
        writer.Byte(form);
        if (form == Whole)
            RecordCodec.WriteBlock(ref writer, block);
        else if (form == Beside)
            RecordCodec.WriteLow(ref writer, block);
        (_high, _low, _port, _hasBegun) = (block.High, block.Low, block.Port, true);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public BlockId Read(ref WireReader reader)
    {
        var step = reader.Byte();
        if (step == Whole)
            (_high, _low, _port) = RecordCodec.ReadBlock(ref reader);
        else if (_hasBegun && step == Beside)
            _low = RecordCodec.ReadLow(ref reader);
        else if (_hasBegun)
            _low = _low + step - Same;
        else
            reader.Fail();
        // A step beyond the last block of a /64: it would have addresses of another one.
        if (_low >> (8 * RecordCodec.LowBytes) != 0)
            reader.Fail();
        _hasBegun = true;
        return Last;
    }

    /// <summary>About how many bytes ids take that come after one another; what stands at the beginning of a message apart.</summary>
    public static int SizeOf(BlockId? before, BlockId block) => before is not { } last ? 1 : FormOf(last, block) switch
    {
        Whole => 1 + RecordCodec.SizeOf(block),
        Beside => 1 + RecordCodec.LowBytes,
        _ => 1,
    };

    private static byte FormOf(BlockId last, BlockId block)
    {
        if (block.High != last.High || block.Port != last.Port)
            return Whole;
        var step = block.Low - last.Low;
        return step < Beside - Same ? (byte)(Same + step) : block.IsV4 ? Whole : Beside;
    }
}
