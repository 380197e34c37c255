using System.Buffers.Text;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Splits a tar entry's PAX header. .NET reads its values as text, which many are not. It does no IO.</summary>
internal static class PaxRecords
{
    /// <summary>The key of each record, and where its value lies. A record is <c>LENGTH KEY=VALUE</c> and a line feed.</summary>
    /// <exception cref="InvalidDataException">A record is malformed.</exception>
    public static List<(string Key, Range Value)> Parse(ReadOnlySpan<byte> records)
    {
        List<(string, Range)> found = [];
        for (var start = 0; start < records.Length && records[start] != 0; )
        {
            var rest = records[start..];
            if (
                !Utf8Parser.TryParse(rest, out int length, out var digits)
                || length <= digits + 1
                || length > rest.Length
                || rest[digits] != ' '
                || rest[length - 1] != '\n'
                || rest[..length].IndexOf((byte)'=') is not (>= 0 and var equals)
            )
            {
                throw new InvalidDataException("A PAX header in a layer is malformed.");
            }
            found.Add((RawPath.Decode(rest[(digits + 1)..equals]), (start + equals + 1)..(start + length - 1)));
            start += length;
        }
        return found;
    }
}
