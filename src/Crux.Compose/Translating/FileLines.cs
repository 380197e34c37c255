using System.Text;
using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Writes the <c>file</c> lines of one service, and knows how much room is left for them.</summary>
internal sealed class FileLines(Statement statement)
{
    /// <summary>Of one file.</summary>
    public const int MaxBytes = 256 << 10;

    /// <summary>The limit of khan.</summary>
    private const int MaxLines = 32;

    /// <summary>A launcher takes 320 KiB for one instance, with the paths.</summary>
    private const int MaxTotalBytes = 300 << 10;

    public int LinesLeft { get; private set; } = MaxLines;

    public long BytesLeft { get; private set; } = MaxTotalBytes;

    /// <summary>The content of its files. It may hold secrets.</summary>
    public List<(Node At, string Text)> Texts { get; } = [];

    /// <summary>Null for a file that is too large, or is not UTF-8 text.</summary>
    /// <exception cref="IOException">It can't be read.</exception>
    public static string? ReadText(IProjectFiles files, string path)
    {
        var bytes = files.Read(path, MaxBytes + 1);
        var isText = bytes.Length <= MaxBytes && System.Text.Unicode.Utf8.IsValid(bytes) && !bytes.Contains((byte)0);
        return isText ? Encoding.UTF8.GetString(bytes) : null;
    }

    /// <summary>The key for a file that is a secret only as a precaution; see <see cref="ServiceSecret.IsShipped"/>.</summary>
    public static string ShippedKey(string name) =>
        ServiceSecret.IsShipped(name) ? name : ServiceSecret.ShippedPrefix + string.Concat(name.TakeLast(80));

    /// <summary>Adds a file whose text is in secrets: one for each 32 KiB.</summary>
    /// <param name="text">Null if the operator must set it.</param>
    /// <param name="access">The end of the line, with the mode and the owner.</param>
    public void AddSecret(Node at, string target, string key, string? text, string access, string comment = "")
    {
        var parts = text is null ? [null] : Split(text);
        // A rollback that keeps the present secrets must not join the parts of two versions.
        if (parts.Count > 1)
            key = ShippedKey(key);
        var variables = parts.Select(
            (part, index) => statement.AddSecret(at, index == 0 ? key : $"{key}.{index + 1}", part).Trim('"')
        );
        Add(at, target, text ?? "", $"\"{string.Concat(variables)}\"{access}", comment);
    }

    /// <summary>Adds a file whose text is in the list, where the role <c>view</c> can read it.</summary>
    public void AddPlain(Node at, string target, string text, string access) =>
        Add(at, target, text, KhanText.Quote(text) + access, comment: "");

    private static List<string?> Split(string text)
    {
        List<string?> parts = [];
        var buffer = new byte[Statement.MaxSecretBytes];
        for (var rest = text.AsSpan(); !rest.IsEmpty; )
        {
            // It stops before a character that does not fit whole.
            System.Text.Unicode.Utf8.FromUtf16(rest, buffer, out var length, out _);
            parts.Add(rest[..length].ToString());
            rest = rest[length..];
        }
        return parts;
    }

    private void Add(Node at, string target, string text, string content, string comment)
    {
        Texts.Add((at, text));
        LinesLeft--;
        BytesLeft -= Encoding.UTF8.GetByteCount(text);
        if (BytesLeft < 0)
            throw new ComposeException(
                at.Place,
                "too many files",
                $"The secrets, configs and small files of a service have at most {MaxTotalBytes >> 10} KiB together. Put the large ones into the image."
            );
        statement.Add(at, $"file {KhanText.Quote(target)} = {content}", comment);
    }
}
