using System.Buffers.Binary;
using System.Globalization;

namespace Crux;

/// <summary>Sixteen bytes that name something: a lineage, an order, a key. Ordered as one big-endian number; 0 names nothing.</summary>
/// <remarks>Not <see cref="UInt128"/>: no method that takes one of those, or knows a class that holds one, is compiled ahead of time (ADR 0033).</remarks>
public readonly record struct Id128(ulong High, ulong Low) : IComparable<Id128>
{
    /// <summary>What it takes on the wire.</summary>
    public const int SizeBytes = 16;

    /// <summary>The one with that small number.</summary>
    public static implicit operator Id128(ulong low) => new(0, low);

    /// <summary>Whether one comes before the other.</summary>
    public static bool operator <(Id128 left, Id128 right) => left.CompareTo(right) < 0;

    /// <summary>Whether one comes after the other.</summary>
    public static bool operator >(Id128 left, Id128 right) => left.CompareTo(right) > 0;

    /// <summary>Whether one does not come after the other.</summary>
    public static bool operator <=(Id128 left, Id128 right) => left.CompareTo(right) <= 0;

    /// <summary>Whether one does not come before the other.</summary>
    public static bool operator >=(Id128 left, Id128 right) => left.CompareTo(right) >= 0;

    /// <summary>Of the first <see cref="SizeBytes"/> bytes.</summary>
    public static Id128 Read(ReadOnlySpan<byte> bytes) => new(BinaryPrimitives.ReadUInt64BigEndian(bytes), BinaryPrimitives.ReadUInt64BigEndian(bytes[sizeof(ulong)..]));

    /// <summary>Into the first <see cref="SizeBytes"/> bytes.</summary>
    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt64BigEndian(bytes[sizeof(ulong)..], Low);
        BinaryPrimitives.WriteUInt64BigEndian(bytes, High);
    }

    /// <inheritdoc/>
    public int CompareTo(Id128 other) => High != other.High ? High.CompareTo(other.High) : Low.CompareTo(other.Low);

    /// <summary>32 hexadecimal digits.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{High:x16}{Low:x16}");
}
