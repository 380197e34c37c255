using Crux.Machines.Flock.Keys;

namespace Crux.Simulator.Flock;

/// <summary>Makes ciphers that hide nothing and still tell a right frame from a wrong one.</summary>
public sealed class PlainFrameCipherSource : IFrameCipherSource
{
    private const int BlockBytes = 64;
    private const byte InnerPad = 0x36, OuterPad = 0x5C;

    /// <inheritdoc/>
    public IFrameCipher Create(ReadOnlySpan<byte> key) => new PlainFrameCipher(key);

    /// <inheritdoc/>
    public IFrameCipher Derive(ReadOnlySpan<byte> secret, ReadOnlySpan<byte> purpose) => new PlainFrameCipher(secret, purpose);

    /// <inheritdoc/>
    public void Authenticate(ReadOnlySpan<byte> key, ReadOnlySpan<byte> text, Span<byte> mac)
    {
        Hash(key, InnerPad, text, mac);
        Hash(key, OuterPad, mac, mac);
    }

    private static void Hash(ReadOnlySpan<byte> key, byte pad, ReadOnlySpan<byte> text, Span<byte> hash)
    {
        Span<byte> padded = stackalloc byte[BlockBytes + text.Length];
        padded.Fill(pad);
        for (var i = 0; i < key.Length; i++)
            padded[i] ^= key[i];
        text.CopyTo(padded[BlockBytes..]);
        QuickSha256.Hash(padded, hash);
    }
}
