using System.Buffers.Binary;
using Crux.Machines.Flock.Keys;

namespace Crux.Simulator.Invariants;

/// <summary>A cipher whose nonces are written down.</summary>
internal sealed class WitnessedCipher(WitnessedCipherSource source, UInt128 key) : IFrameCipher
{
    private SealLedger? _ledger;

    /// <summary>Made after this one, and so fetched with it.</summary>
    public required IFrameCipher Inner { get; init; }

    /// <summary>Stands for its key.</summary>
    public UInt128 Key => key;

    public void Seal(ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> associated, Span<byte> text, Span<byte> tag)
    {
        _ledger ??= source.LedgerOf(key);
        if (!_ledger.Take(((UInt128)BinaryPrimitives.ReadUInt32BigEndian(nonce) << 64) | BinaryPrimitives.ReadUInt64BigEndian(nonce[sizeof(uint)..])))
            source.TellRepeated(nonce);
        Inner.Seal(nonce, associated, text, tag);
    }

    public bool TryOpen(ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> associated, ReadOnlySpan<byte> sealedText, ReadOnlySpan<byte> tag, Span<byte> text) =>
        Inner.TryOpen(nonce, associated, sealedText, tag, text);

    public void Dispose() => Inner.Dispose();
}
