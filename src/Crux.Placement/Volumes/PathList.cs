using System.Buffers;

namespace Crux.Placement.Volumes;

/// <summary>Paths for rsync or xargs, each ended by a NUL.</summary>
internal sealed class PathList
{
    /// <summary>A list that would take more is incomplete, and rsync walks the volumes instead.</summary>
    private const int MaxBytes = 4 << 20;

    private readonly ArrayBufferWriter<byte> _paths = new();

    public bool IsComplete { get; private set; } = true;

    public ReadOnlyMemory<byte> Bytes => _paths.WrittenMemory;

    public void Add(ReadOnlySpan<byte> path)
    {
        IsComplete &= _paths.WrittenCount < MaxBytes;
        if (!IsComplete)
            return;
        _paths.Write(path);
        _paths.Write("\0"u8);
    }
}
