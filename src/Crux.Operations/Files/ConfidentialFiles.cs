using System.Text;
using Crux.Compose;
using Crux.Contracts.Instances;

namespace Crux.Operations.Files;

/// <summary>Tells the files that must not be signed into a list, where the role <c>view</c> would read them.</summary>
/// <param name="hasModes">False for files that came in a request, whose modes say nothing.</param>
internal sealed class ConfidentialFiles(bool hasModes)
{
    /// <summary>Whether the list itself is private, as every file is under some umasks. A mode then counts only for a text with a password.</summary>
    public bool IsPrivacyUsual { get; init; }

    /// <summary>Whether only some users of this machine may read a file or a folder.</summary>
    public bool IsPrivate(string path) =>
        hasModes && Path.Exists(path) && !File.GetUnixFileMode(path).HasFlag(UnixFileMode.OtherRead);

    /// <summary>Why a template is confidential, as a clause; null if it is not.</summary>
    public string? WhyOfTemplate(string path, string text)
    {
        if (HasPrivateKey(text))
            return $"{path} has a private key";
        return IsPrivate(path) && (!IsPrivacyUsual || SecretText.HasWords(text))
            ? $"not all users may read {path}"
            : null;
    }

    /// <summary>The same for a folder.</summary>
    public string? WhyOfFolder(string path, FolderSpec folder)
    {
        if (IsPrivate(path) && !IsPrivacyUsual)
            return $"not all users may read {path}";
        foreach (var entry in folder.Entries.Where(entry => !entry.HasLink))
        {
            var file = Path.Join(path, entry.Path);
            if (
                entry.Content.Length > 0
                && Path.GetExtension(file) is ".env" or ".key" or ".p12" or ".pfx" or ".jks" or ".htpasswd"
            )
                return $"{file} is named like a file of secrets";
            if (WhyOfTemplate(file, Encoding.UTF8.GetString(entry.Content.Span)) is { } reason)
                return reason;
        }
        return null;
    }

    // A template may have the key's first and last line around a secret.
    private static bool HasPrivateKey(string text) =>
        text.Split("PRIVATE KEY-----")
            .Skip(1)
            .Any(rest => rest.TrimStart() is [var first, ..] && (char.IsAsciiLetterOrDigit(first) || first == '\\'));
}
