namespace Crux.Listening;

/// <summary>Finds a literal <c>:authority</c> in the payload of a HEADERS frame (RFC 9113 section 6.2, RFC 7541 section 6).</summary>
internal static class AuthorityField
{
    private const byte Padded = 0x08;
    private const byte Priority = 0x20;
    private const int PriorityBytes = 5;
    private const int AuthorityIndex = 1;

    /// <summary>An integer that needs more bits is larger than any frame.</summary>
    private const int MaxShift = 14;

    /// <summary>
    /// Turns a path into a host name of the same length, so that both sides' dynamic tables keep their sizes. Huffman-coded text and
    /// malformed input stay as they are.
    /// </summary>
    public static void Mend(Span<byte> payload, byte flags)
    {
        var at = ((flags & Padded) != 0 ? 1 : 0) + ((flags & Priority) != 0 ? PriorityBytes : 0);
        while (at < payload.Length)
        {
            var (prefixBits, isLiteral) = payload[at] switch
            {
                >= 0x80 => (7, false),
                >= 0x40 => (6, true),
                >= 0x20 => (5, false),
                _ => (4, true),
            };
            if (!TryReadInteger(payload, ref at, prefixBits, out var index))
                return;
            if (!isLiteral)
                continue;
            Span<byte> name = default;
            if ((index == 0 && !TryReadText(payload, ref at, out name)) || !TryReadText(payload, ref at, out var value))
                return;
            if (index == AuthorityIndex || name.SequenceEqual(":authority"u8))
            {
                ReplacePath(value);
                return;
            }
        }
    }

    private static void ReplacePath(Span<byte> value)
    {
        if (!value.ContainsAny((byte)'/', (byte)'%'))
            return;
        for (var at = 0; at < value.Length; at++)
        {
            if (!char.IsAsciiLetterOrDigit((char)value[at]))
                value[at] = (byte)'-';
        }
    }

    // Huffman-coded text is skipped and returned empty.
    private static bool TryReadText(Span<byte> payload, scoped ref int at, out Span<byte> text)
    {
        text = default;
        var start = at;
        if (!TryReadInteger(payload, ref at, 7, out var length) || length > payload.Length - at)
            return false;
        if (payload[start] < 0x80)
            text = payload.Slice(at, length);
        at += length;
        return true;
    }

    private static bool TryReadInteger(ReadOnlySpan<byte> payload, ref int at, int prefixBits, out int value)
    {
        value = 0;
        if (at >= payload.Length)
            return false;
        var mask = (1 << prefixBits) - 1;
        value = payload[at++] & mask;
        if (value < mask)
            return true;
        for (var shift = 0; shift <= MaxShift && at < payload.Length; shift += 7)
        {
            value += (payload[at] & 0x7F) << shift;
            if (payload[at++] < 0x80)
                return true;
        }
        return false;
    }
}
