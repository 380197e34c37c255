using System.Globalization;
using System.Text;
using System.Text.Unicode;
using System.Web;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>The bucket, key and query of a path-style request. It reads the target as it was sent, because <c>..</c> and <c>//</c> are ordinary parts of a key.</summary>
/// <param name="Bucket">Empty for the service itself.</param>
/// <param name="Key">Empty for a bucket.</param>
internal sealed record RequestTarget(
    string RawPath,
    string Path,
    string Bucket,
    string Key,
    IReadOnlyDictionary<string, string> Query
)
{
    /// <summary>A parameter of the query; null if it is absent.</summary>
    public string? this[string name] => Query.GetValueOrDefault(name);

    public static RequestTarget Parse(string raw)
    {
        var (rawPath, rawQuery) = Split(raw, '?');
        var path = rawPath.StartsWith('/')
            ? Decode(rawPath.Replace("+", "%2B", StringComparison.Ordinal))
            : throw Malformed();
        var (bucket, key) = Split(path[1..], '/');
        if (Encoding.UTF8.GetByteCount(key) > S3Limits.MaxKeyBytes)
            throw new S3Exception(400, "KeyTooLongError", $"A key has at most {S3Limits.MaxKeyBytes} bytes.");
        var query = new Dictionary<string, string>();
        foreach (
            var (name, value) in rawQuery
                .Split('&', StringSplitOptions.RemoveEmptyEntries)
                .Select(pair => Split(pair, '='))
        )
        {
            if (!query.TryAdd(Decode(name), Decode(value)))
                throw S3Exception.Invalid("The query has a parameter twice.");
        }
        return bucket.Length == 0 && key.Length > 0
            ? throw Malformed()
            : new RequestTarget(rawPath, path, bucket, key, query);
    }

    /// <summary>Percent-encodes everything but unreserved characters and slashes.</summary>
    public static string EncodePath(string path) => string.Join('/', path.Split('/').Select(Uri.EscapeDataString));

    /// <summary>The text before and after the first separator.</summary>
    public static (string Before, string After) Split(string text, char separator) =>
        text.IndexOf(separator, StringComparison.Ordinal) is >= 0 and var at
            ? (text[..at], text[(at + 1)..])
            : (text, "");

    public int NumberOf(string name, int fallback) => ParseNumber(name, this[name], fallback);

    public static int ParseNumber(string name, string? text, int fallback) =>
        string.IsNullOrEmpty(text) ? fallback
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw S3Exception.Invalid($"{name} must be a whole number, and not negative.");

    /// <summary>Null unless the text is percent-encoded UTF-8. A plus is a space.</summary>
    public static string? TryDecode(string text) =>
        HttpUtility.UrlDecodeToBytes(text, Encoding.Latin1) is var bytes && Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : null;

    private static S3Exception Malformed() =>
        new(400, "InvalidURI", "The URL must be /BUCKET/KEY, in percent-encoded UTF-8.");

    private static string Decode(string text) => TryDecode(text) ?? throw Malformed();
}
