using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Info;
using Google.Protobuf;

namespace Crux.Cli.Info;

/// <summary>Shows the start of a stored value, which can be any bytes.</summary>
internal static class ValuePreview
{
    private const int PreviewLength = 60;

    /// <summary>The start of the value, for one line of a table.</summary>
    public static Cell Of(ByteString value)
    {
        if (InfoValue.TextOf(value) is not { } text || !InfoValue.IsPrintable(text))
            return new Cell($"(binary, {Words.Bytes((ulong)value.Length)})", Tone.Faint);
        return text.Length <= PreviewLength
            ? text
            : $"{string.Concat(text.EnumerateRunes().Take(PreviewLength - 3))}...";
    }
}
