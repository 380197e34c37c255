using Crux.Machines;
using Crux.Store.Storage;

namespace Crux.Store.Tests.Simulation;

/// <summary>A log file in memory, on a disk that can be full or lose power in the middle of a write.</summary>
internal sealed class SimulatedFile(SeededRandom random) : ILogFile
{
    private const int SectorBytes = 16;

    public byte[]? Content { get; set; }

    /// <summary>Whether the next write is torn: a random part of its sectors reaches the disk, and it throws.</summary>
    public bool TearsNextWrite { get; set; }

    /// <summary>Whether the file can't grow or be replaced.</summary>
    public bool IsFull { get; set; }

    public int TornWrites { get; private set; }

    public byte[]? Read() => Content?.ToArray();

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        var (content, end) = (Content ?? throw new FileNotFoundException(), (int)offset + bytes.Length);
        if (end > content.Length && IsFull)
            throw new IOException("No space left on device");
        if (end > content.Length)
            Array.Resize(ref content, TearsNextWrite ? content.Length + random.Next(end - content.Length) : end);
        Content = content;
        for (var at = 0; at < bytes.Length && offset + at < content.Length; at += SectorBytes)
        {
            if (!TearsNextWrite || random.Next(4) > 0)
                bytes
                    .Slice(at, Math.Min(SectorBytes, Math.Min(end, content.Length) - (int)offset - at))
                    .CopyTo(content.AsSpan((int)offset + at));
        }
        ThrowIfTorn();
    }

    public void Replace(ReadOnlySpan<byte> content)
    {
        if (IsFull)
            throw new IOException("No space left on device");
        if (!TearsNextWrite || random.Next(2) == 0)
            Content = content.ToArray();
        ThrowIfTorn();
    }

    private void ThrowIfTorn()
    {
        if (!TearsNextWrite)
            return;
        (TearsNextWrite, TornWrites) = (false, TornWrites + 1);
        throw new IOException("The power failed");
    }
}
