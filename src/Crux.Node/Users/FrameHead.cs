namespace Crux.Node.Users;

/// <summary>What the beginning of a frame of HTTP/2 says (RFC 9113, sections 4.1 and 6).</summary>
/// <param name="Type">Its kind.</param>
/// <param name="Flags">Their meaning depends on the kind.</param>
/// <param name="Stream">0 for the connection itself.</param>
/// <param name="Bytes">The length of its payload; of a <see cref="WindowUpdate"/>, how much more may be sent.</param>
internal readonly record struct FrameHead(byte Type, byte Flags, int Stream, int Bytes = 0)
{
    public const byte Data = 0, Headers = 1, Reset = 3, WindowUpdate = 8;
    public const byte EndOfStream = 1;

    /// <summary>Whether its sender has no more to say on that stream.</summary>
    public bool IsLast => Type is Data or Headers && (Flags & EndOfStream) != 0;
}
