namespace Crux.Pastiche.S3.Storage;

/// <summary>One page of a bucket's listing.</summary>
/// <param name="Next">The key or prefix after which the next page starts; null on the last page.</param>
internal sealed record ListingPage(List<ListedObject> Objects, List<string> Prefixes, string? Next)
{
    /// <param name="sorted">In <see cref="KeyOrder"/>.</param>
    /// <param name="delimiter">Keys that have it after the prefix are rolled up into one entry; empty for none.</param>
    public static ListingPage Of(
        IEnumerable<ListedObject> sorted,
        string prefix,
        string delimiter,
        string after,
        int maxEntries
    )
    {
        var page = new ListingPage([], [], null);
        foreach (
            var record in sorted.Where(record =>
                maxEntries > 0 && record.Key.StartsWith(prefix, StringComparison.Ordinal)
            )
        )
        {
            var cut =
                delimiter.Length == 0 ? -1 : record.Key.IndexOf(delimiter, prefix.Length, StringComparison.Ordinal);
            var entry = cut < 0 ? record.Key : record.Key[..(cut + delimiter.Length)];
            if (KeyOrder.Instance.Compare(entry, after) <= 0)
                continue;
            if (page.Objects.Count + page.Prefixes.Count == maxEntries)
                return page with { Next = after };
            if (cut < 0)
                page.Objects.Add(record);
            else
                page.Prefixes.Add(entry);
            after = entry;
        }
        return page;
    }
}
