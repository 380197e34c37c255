using System.Buffers;
using System.Security.Cryptography;
using Crux.Plumbing.Archives;

namespace Crux.Begat.Storage;

/// <summary>A digest is the SHA-256 of a file, followed by x if it is executable, or of a folder's archive.</summary>
public static class Digests
{
    private const int HexLength = 64;

    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    /// <summary>The SHA-256 alone.</summary>
    public static string HexOf(string digest) => digest[..HexLength];

    /// <summary>Whether a text is a digest.</summary>
    public static bool IsValid(string text) =>
        text.Length >= HexLength
        && !text.AsSpan(0, HexLength).ContainsAnyExcept(HexDigits)
        && text.AsSpan(HexLength) is "" or "x";

    internal static string OfFile(string path)
    {
        using var file = File.OpenRead(path);
        return Convert.ToHexStringLower(SHA256.HashData(file))
            + (File.GetUnixFileMode(file.SafeFileHandle).HasFlag(UnixFileMode.UserExecute) ? "x" : "");
    }

    /// <summary>Also writes the archive to <paramref name="copy"/>.</summary>
    internal static async Task<string> OfFolderAsync(string path, Stream copy, CancellationToken cancellationToken)
    {
        using var tree = ArtifactTree.Open(path, ArchiveLimits.Default, cancellationToken);
        using var hash = SHA256.Create();
        await using (var hashing = new CryptoStream(copy, hash, CryptoStreamMode.Write, leaveOpen: true))
            await ArtifactArchive.PackAsync(tree.Entries, hashing, cancellationToken);
        return Convert.ToHexStringLower(hash.Hash!);
    }
}
