using System.Buffers;
using System.Diagnostics.CodeAnalysis;

namespace Crux.Contracts.Files;

/// <summary>The name of a file in pastiche: <c>sha256:</c> and 64 hexadecimal digits.</summary>
public sealed record Checksum
{
    private const string Prefix = "sha256:";
    private const int Digits = 64;

    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    private readonly string _text;

    private Checksum(string hex) => _text = Prefix + hex;

    /// <summary>The checksum of no bytes.</summary>
    public static Checksum Empty { get; } = new("e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");

    /// <summary>The digits, in lower case.</summary>
    public string Hex => _text[Prefix.Length..];

    /// <summary>The checksum with this SHA-256 hash.</summary>
    public static Checksum FromHash(ReadOnlySpan<byte> hash) => Parse(Convert.ToHexStringLower(hash));

    /// <summary>Reads a checksum in any case, with or without its prefix.</summary>
    public static bool TryParse(
        string text,
        [NotNullWhen(true)] out Checksum? sum,
        [NotNullWhen(false)] out string? problem
    )
    {
        var hex = text.Trim().ToLowerInvariant();
        hex = hex.StartsWith(Prefix, StringComparison.Ordinal) ? hex[Prefix.Length..] : hex;
        sum = hex.Length == Digits && !hex.AsSpan().ContainsAnyExcept(HexDigits) ? new Checksum(hex) : null;
        problem = sum is null
            ? $"'{text}' is not a checksum: write {Prefix} and {Digits} hexadecimal digits, as 'crux files ls' shows them."
            : null;
        return sum is not null;
    }

    /// <summary>Reads a checksum.</summary>
    /// <exception cref="FormatException">It is none.</exception>
    public static Checksum Parse(string text) =>
        TryParse(text, out var sum, out var problem) ? sum : throw new FormatException(problem);

    /// <summary><c>sha256:…</c></summary>
    public override string ToString() => _text;
}
