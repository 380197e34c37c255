using System.Security.Cryptography;
using Crux.Documents;
using Crux.Node.Security;

namespace Crux.Backups.Repository;

/// <summary>How a target is written, and where its password comes from.</summary>
public static class TargetRules
{
    private const int MaxLength = 1_024;
    private const string S3 = "s3:";

    /// <summary>The name that restic knows the target by.</summary>
    /// <exception cref="FormatException">It is neither a bucket nor a directory. The message does not repeat the text, which may hold a key.</exception>
    public static string Normalize(string text)
    {
        text = text.TrimStart('\uFEFF').Trim();
        if (text.Length > MaxLength || text.Any(char.IsControl))
            throw new FormatException($"A target has at most {MaxLength} characters, and no control characters.");
        if (text.StartsWith('/'))
            return Path.GetFullPath(text).TrimEnd('/') is { Length: > 0 } folder
                ? folder
                : throw new FormatException("Name a directory below /.");
        var address = text.StartsWith(S3, StringComparison.OrdinalIgnoreCase) ? text[S3.Length..] : text;
        if (
            !Uri.TryCreate(address, UriKind.Absolute, out var url)
            || url.Scheme is not ("http" or "https")
            || url.AbsolutePath.Trim('/').Length == 0
            || url.Query.Length + url.Fragment.Length > 0
        )
            throw new FormatException(
                "A target is https://HOST/BUCKET, optionally followed by /PREFIX, or the absolute path of a directory."
            );
        if (url.UserInfo.Length > 0)
            throw new FormatException(
                "Other users can read a command line. Put the keys into AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
            );
        return $"{S3}{url.Scheme}://{url.Authority}/{url.AbsolutePath.Trim('/')}";
    }

    /// <summary>Null if the record is malformed. It does not check the signature.</summary>
    public static Target? Read(TargetRecord record) =>
        SignedDocument.TryRead(record.Document.Memory, out var signed)
            ? Messages.TryParse(Target.Parser, signed.Body)
            : null;

    /// <summary>Null for a directory.</summary>
    public static Uri? UrlOf(string repository) =>
        repository.StartsWith(S3, StringComparison.Ordinal) ? new(repository[S3.Length..]) : null;

    /// <summary>The repository's password. It depends on the root key alone, and openssl can compute it too; see docs/guides/backup.md.</summary>
    public static string PasswordOf(OperatorKey root)
    {
        using var key = root.ForAgreement();
        using var point = key.PublicKey;
        return Convert.ToHexStringLower(
            SHA256.HashData([.. "crux backup v1"u8, .. key.DeriveRawSecretAgreement(point)])
        );
    }
}
