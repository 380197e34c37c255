using System.Buffers.Binary;
using System.Security.Cryptography;
using Crux.Machines.Flock.Codec;

namespace Crux.Machines.Flock.Keys;

/// <summary>Names one generation of the flock's secondary key without giving it away.</summary>
/// <param name="Lineage">The flock's history in which it was minted.</param>
/// <param name="Term">The fenced leader's term then.</param>
/// <param name="Number">The one after every number known then; see <see cref="IsAfter"/>.</param>
/// <param name="Check">A hash of the key: who hands over another key under this name is found out.</param>
internal readonly record struct GenerationId(Id128 Lineage, ulong Term, uint Number, Id128 Check)
{
    public const int SizeBytes = 16 + 8 + 4 + 16;

    /// <summary>What frames carry to name the key that opens them; 0 is the join tier.</summary>
    public ushort Tag => (ushort)(Check.High >> 48);

    public bool IsNone => Check == default(Id128);

    /// <summary>
    /// Whether one number comes after another. They go round (serial numbers, RFC 1982): a leader that turns against the flock could else name the last one, and nobody
    /// could make keys after it that leave it out.
    /// </summary>
    public static bool IsAfter(uint number, uint other) => (int)(number - other) > 0;

    /// <summary>The number that follows; 0 stands for none.</summary>
    public static uint After(uint number) => number == uint.MaxValue ? 1 : number + 1;

    public static GenerationId Of(Id128 lineage, ulong term, uint number, ReadOnlySpan<byte> secret)
    {
        Span<byte> text = stackalloc byte[32 + 28 + Generation.SecretBytes];
        text.Clear();
        "crux generation v1"u8.CopyTo(text);
        lineage.Write(text[32..]);
        BinaryPrimitives.WriteUInt64BigEndian(text[48..], term);
        BinaryPrimitives.WriteUInt32BigEndian(text[56..], number);
        secret.CopyTo(text[60..]);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(text, hash);
        CryptographicOperations.ZeroMemory(text);
        return new GenerationId(lineage, term, number, Id128.Read(hash));
    }

    public void Write(ref WireWriter writer)
    {
        writer.Id128(Lineage);
        writer.UInt64(Term);
        writer.UInt32(Number);
        writer.Id128(Check);
    }

    public static GenerationId Read(ref WireReader reader) => new(
        reader.Id128(), reader.UInt64(), reader.UInt32(), reader.Id128());
}
