using System.Buffers.Binary;
using Crux.Machines;
using Crux.Machines.Flock.Keys;
using Crux.Simulator.Flock;

namespace Crux.Simulator.Invariants;

/// <summary>Makes ciphers as another source does, and sees to it that no key meets a nonce twice: over all nodes and all their lives.</summary>
/// <remarks>Thread-safe as far as each key is one node's.</remarks>
internal sealed class WitnessedCipherSource(IFrameCipherSource inner, Action<string> tell) : IFrameCipherSource
{
    /// <summary>Places for ciphers that all who want them have in common. A key has one place, and who finds another's there makes its own again.</summary>
    private const int MaxShared = 1 << 16;

    /// <summary>The keys of one boot have their places among so many in a row: which those are is known before the key is.</summary>
    private const int Row = 4;

    // A plain one is nothing but its key: a sender's is one object for its thousands of receivers, which stays in the processor's cache.
    private readonly WitnessedCipher?[]? _shared = inner is PlainFrameCipherSource ? new WitnessedCipher?[MaxShared] : null;
    private readonly Lock _gate = new();
    private readonly Dictionary<UInt128, SealLedger> _ledgers = [];

    public IFrameCipher Create(ReadOnlySpan<byte> key) => new WitnessedCipher(this, NameOf(key, 0)) { Inner = inner.Create(key) };

    public IFrameCipher Derive(ReadOnlySpan<byte> secret, ReadOnlySpan<byte> purpose)
    {
        var key = NameOf(purpose, NameOf(secret, 1));
        if (_shared is null)
            return new WitnessedCipher(this, key) { Inner = inner.Derive(secret, purpose) };
        ref var place = ref _shared[RowOf(purpose.Length < sizeof(ulong) ? 0 : BinaryPrimitives.ReadUInt64BigEndian(purpose[^sizeof(ulong)..])) + (int)((ulong)key % Row)];
        if (Volatile.Read(ref place) is not { } cipher || cipher.Key != key)
            Volatile.Write(ref place, cipher = new WitnessedCipher(this, key) { Inner = inner.Derive(secret, purpose) });
        return cipher;
    }

    public void Authenticate(ReadOnlySpan<byte> key, ReadOnlySpan<byte> text, Span<byte> mac) => inner.Authenticate(key, text, mac);

    public SealLedger LedgerOf(UInt128 key)
    {
        lock (_gate)
        {
            if (!_ledgers.TryGetValue(key, out var ledger))
                _ledgers.Add(key, ledger = new SealLedger());
            return ledger;
        }
    }

    // The purpose of a sender's key ends with its salt.
    private static int RowOf(ulong salt) => (int)(salt % (MaxShared / Row)) * Row;

    // Stands for a key, or for what it is derived from.
    private static UInt128 NameOf(ReadOnlySpan<byte> bytes, UInt128 seed)
    {
        var (high, low) = ((ulong)(seed >> 64), (ulong)seed + 1);
        for (var rest = bytes; rest.Length >= sizeof(ulong); rest = rest[sizeof(ulong)..])
        {
            var word = BinaryPrimitives.ReadUInt64LittleEndian(rest);
            (high, low) = (Mix.One(high ^ word), Mix.One(low + word));
        }
        return new UInt128(high, low);
    }

    public void TellRepeated(ReadOnlySpan<byte> nonce) => tell($"A key sealed a second frame with nonce {Convert.ToHexString(nonce)}.");
}
