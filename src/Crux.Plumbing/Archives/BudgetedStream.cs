namespace Crux.Plumbing.Archives;

/// <summary>A forward-only view of an archive that refuses to give more bytes than its reader expects.</summary>
/// <remarks>The tar reader holds long names and extended attributes in memory, whatever their size. The budget bounds them.</remarks>
internal sealed class BudgetedStream(Stream inner, CancellationToken cancellationToken) : Stream
{
    /// <summary>How many more bytes may be read.</summary>
    public long BudgetBytes { get; set; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (buffer.Length > BudgetBytes)
            throw new InvalidDataException("An entry's header is too large.");
        var read = inner.Read(buffer);
        BudgetBytes -= read;
        return read;
    }

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
