using System.Text;
using System.Xml.Linq;
using static Crux.Pastiche.S3.Protocol.S3Xml;

namespace Crux.Pastiche.S3.Protocol;

/// <summary>Reads and writes the tags of objects and buckets.</summary>
internal static class Tags
{
    public const string Header = "x-amz-tagging";

    /// <summary>Reads the header of an upload, which has the form of a URL's query.</summary>
    public static Dictionary<string, string> Parse(string header)
    {
        var pairs = header
            .Split('&', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => RequestTarget.Split(pair, '='));
        return Checked(pairs.Select(pair => (Decode(pair.Before), Decode(pair.After))), S3Limits.MaxObjectTags);
    }

    public static Dictionary<string, string> Read(XElement? body, int maxCount)
    {
        if (Children(body, "TagSet").ToList() is not [var set])
            throw S3Exception.MalformedXml();
        var tags = Children(set, "Tag")
            .Select(tag => (TextOf(tag, "Key") ?? throw S3Exception.MalformedXml(), TextOf(tag, "Value") ?? ""));
        return Checked(tags, maxCount);
    }

    public static XElement Describe(IDictionary<string, string> tags)
    {
        var sorted = tags.OrderBy(tag => tag.Key, StringComparer.Ordinal);
        var elements = sorted.Select(tag => Element("Tag", Element("Key", tag.Key), Element("Value", tag.Value)));
        return Element("Tagging", Element("TagSet", elements));
    }

    private static Dictionary<string, string> Checked(IEnumerable<(string Key, string Value)> pairs, int maxCount)
    {
        var tags = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in pairs)
        {
            if (key.Length is 0 or > S3Limits.MaxTagKeyLength || value.Length > S3Limits.MaxTagValueLength)
                throw Invalid(
                    $"A tag's key has 1 to {S3Limits.MaxTagKeyLength} characters, and its value up to {S3Limits.MaxTagValueLength}."
                );
            if (!IsText(key) || !IsText(value))
                throw Invalid("A tag must be valid Unicode without control characters.");
            if (!tags.TryAdd(key, value))
                throw Invalid("Two tags have the same key.");
            if (tags.Count > maxCount)
                throw Invalid($"There can be at most {maxCount} tags.");
        }
        return tags;
    }

    // The XML reader lets half a surrogate pair through, which the record could not store.
    private static bool IsText(string text) =>
        !text.Any(char.IsControl) && Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text;

    private static string Decode(string text) =>
        RequestTarget.TryDecode(text) ?? throw Invalid($"{Header} must be percent-encoded UTF-8.");

    private static S3Exception Invalid(string message) => new(400, "InvalidTag", message);
}
