namespace Crux.Plumbing.Copying;

/// <summary>Reads a file up to the length that it had when it was opened. An archive states that length before the content.</summary>
/// <param name="shown">Its path, for messages.</param>
internal sealed class SizedStream(FileStream file, string shown) : Stream
{
    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length { get; } = file.Length;

    public override long Position
    {
        get => file.Position;
        set => file.Position = value;
    }

    /// <exception cref="IOException">The file has become shorter.</exception>
    public override int Read(byte[] buffer, int offset, int count)
    {
        var wanted = (int)Math.Min(count, Length - Position);
        var read = file.Read(buffer, offset, wanted);
        return read > 0 || wanted == 0
            ? read
            : throw new IOException($"{shown} became shorter while it was read. Copy it when nothing writes to it.");
    }

    public override long Seek(long offset, SeekOrigin origin) => file.Seek(offset, origin);

    public override void Flush() { }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
