using System.Text;
using Crux.Cli.Text;

namespace Crux.Cli.Manifests;

/// <summary>Reads text of a limited size from a file, a stream or the keyboard.</summary>
internal static class TextInput
{
    public const string StandardInput = "-";

    private static readonly TimeSpan KeyPollPeriod = TimeSpan.FromMilliseconds(20);

    public static string NameOf(string path) => path == StandardInput ? "Standard input" : path;

    public static async Task<string> ReadAsync(
        Terminal terminal,
        string path,
        int maxBytes,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await using var stream =
                path == StandardInput ? terminal.OpenInput()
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

    /// <summary>Reads up to Enter without showing it. Lines that are pasted together are all read.</summary>
    public static async Task<string> PromptAsync(Terminal terminal, string prompt, CancellationToken cancellationToken)
    {
        // The first look at the keyboard turns the echo off.
        _ = Console.KeyAvailable;
        await terminal.Error.WriteAsync(prompt);
        var text = new StringBuilder();
        for (
            var isEntered = false;
            !isEntered || Console.KeyAvailable;
            await Task.Delay(KeyPollPeriod, cancellationToken)
        )
        {
            while (Console.KeyAvailable)
            {
                var key = Console.ReadKey(intercept: true);
                isEntered = key.Key == ConsoleKey.Enter;
                if (key.Key == ConsoleKey.Backspace)
                    text.Length = Math.Max(0, text.Length - 1);
                else if (isEntered || key.KeyChar == '\t' || !char.IsControl(key.KeyChar))
                    text.Append(isEntered ? '\n' : key.KeyChar);
            }
        }
        await terminal.Error.WriteLineAsync();
        return text.ToString();
    }
}
