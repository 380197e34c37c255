using System.Buffers;
using System.Runtime.InteropServices;
using System.Runtime.InteropServices.Marshalling;
using System.Text;

namespace Crux.Linux;

/// <summary>Holds any bytes of a path in a string. A byte that is not UTF-8 becomes a lone surrogate, as in Python.</summary>
/// <remarks>
/// Only <see cref="Libc"/> and <see cref="RawFiles"/> turn such a string back into its bytes.
/// The file classes of .NET would write U+FFFD instead, and so reach another file.
/// </remarks>
[CustomMarshaller(typeof(string), MarshalMode.ManagedToUnmanagedIn, typeof(RawPath))]
public static unsafe class RawPath
{
    private const int FirstEscape = 0xDC00,
        MaxBytesPerChar = 3;

    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        Span<char> chars = stackalloc char[2];
        while (!bytes.IsEmpty)
        {
            var isValid = Rune.DecodeFromUtf8(bytes, out var rune, out var length) == OperationStatus.Done;
            if (isValid)
                text.Append(chars[..rune.EncodeToUtf16(chars)]);
            else
                text.Append((char)(FirstEscape + bytes[0]));
            bytes = bytes[(isValid ? length : 1)..];
        }
        return text.ToString();
    }

    /// <summary>The bytes, with a final zero.</summary>
    public static byte[] Encode(ReadOnlySpan<char> text)
    {
        var bytes = new byte[(text.Length * MaxBytesPerChar) + 1];
        var count = 0;
        while (!text.IsEmpty)
        {
            var isValid = Rune.DecodeFromUtf16(text, out var rune, out var length) == OperationStatus.Done;
            // Only bytes above 127 are escaped. So no surrogate can stand for a slash or a dot.
            if (!isValid && text[0] - FirstEscape is >= 0x80 and <= 0xFF)
                bytes[count++] = (byte)(text[0] - FirstEscape);
            else
                count += rune.EncodeToUtf8(bytes.AsSpan(count));
            text = text[length..];
        }
        return bytes[..(count + 1)];
    }

    public static byte* ConvertToUnmanaged(string? path)
    {
        if (path is null)
            return null;
        var bytes = Encode(path);
        var copy = (byte*)NativeMemory.Alloc((nuint)bytes.Length);
        bytes.CopyTo(new Span<byte>(copy, bytes.Length));
        return copy;
    }

    public static void Free(byte* path) => NativeMemory.Free(path);
}
