using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Crux.Launcher.Containers;

/// <summary>Decompresses zstd with bounded memory. It skips skippable frames, in which zstd:chunked keeps its index.</summary>
/// <remarks>Reading throws <see cref="InvalidDataException"/> for bad input, as gzip's stream does.</remarks>
internal sealed class ZstdReader : DecompressionStream
{
    /// <summary>A frame whose window is larger than 2 to this power, 128 MiB, is refused. The zstd program has the same default.</summary>
    private const int MaxWindowLog = 27;

    public ZstdReader(Stream compressed)
        : base(compressed) => SetParameter(ZSTD_dParameter.ZSTD_d_windowLogMax, MaxWindowLog);

    public static bool Recognizes(ReadOnlySpan<byte> head) =>
        head is [0x28, 0xB5, 0x2F, 0xFD, ..] or [>= 0x50 and <= 0x5F, 0x2A, 0x4D, 0x18, ..];

    public override int Read(Span<byte> buffer)
    {
        try
        {
            return base.Read(buffer);
        }
        catch (ZstdException problem) when (problem.Code == ZSTD_ErrorCode.ZSTD_error_frameParameter_windowTooLarge)
        {
            throw new InvalidDataException(
                $"Its zstd data needs a window of more than {1 << (MaxWindowLog - 20)} MiB. Compress it with '--long={MaxWindowLog}' or less."
            );
        }
        catch (Exception problem) when (problem is ZstdException or EndOfStreamException)
        {
            throw new InvalidDataException(
                $"Its zstd data is damaged: {problem.Message}. Build or fetch the image again."
            );
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return new(Read(buffer.Span));
    }
}
