using System.Text;

namespace Crux.Operations.Files;

/// <summary>Reads text of a limited size from a file or a stream.</summary>
public static class TextInput
{
    public const string StandardInput = "-";

    public static string NameOf(string path) => path == StandardInput ? "Standard input" : path;

    public static async Task<string> ReadAsync(
        ICaller caller,
        string path,
        int maxBytes,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await using var stream =
                path == StandardInput ? caller.OpenInput()
                : Directory.Exists(path) ? throw new IOException("It is a folder.")
                : File.OpenRead(path);
            return await ReadAsync(stream, NameOf(path), maxBytes, cancellationToken);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{NameOf(path)} can't be read: {problem.Message.TrimEnd('.')}. Check the path and its permissions."
            );
        }
    }

    public static async Task<string> ReadAsync(
        Stream stream,
        string name,
        int maxBytes,
        CancellationToken cancellationToken
    )
    {
        var bytes = new byte[maxBytes + 1];
        // A read from a pipe ignores the token.
        var length = await stream
            .ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellationToken)
            .AsTask()
            .WaitAsync(cancellationToken);
        return length <= maxBytes
            ? Decode(bytes[..length], name)
            : throw new Failure(
                ExitCode.Refused,
                $"{name} is larger than the limit of {Words.Bytes((ulong)maxBytes)}. Check that it is the right file, or split it."
            );
    }

    /// <summary>Decodes UTF-8, or what a byte order mark names.</summary>
    public static string Decode(byte[] bytes, string name)
    {
        var notText = new Failure(
            ExitCode.Refused,
            $"{name} is not UTF-8 text. Save it as UTF-8, or encode binary data in base64."
        );
        using var reader = new StreamReader(
            new MemoryStream(bytes),
            new UTF8Encoding(false, throwOnInvalidBytes: true)
        );
        try
        {
            var text = reader.ReadToEnd();
            return text.Contains('\0', StringComparison.Ordinal) ? throw notText : text;
        }
        catch (DecoderFallbackException)
        {
            throw notText;
        }
    }
}
