namespace Crux.Node;

/// <summary>The node's cache of files: section <c>Crux:Files</c> of the configuration.</summary>
public sealed class FileCacheOptions
{
    private const long MinBytesPerSecond = 100_000;

    /// <summary>The most that the cache holds, such as <c>20GiB</c>. Default: no quota.</summary>
    public string? Quota { get; set; }

    /// <summary>The disk space that the cache leaves free. Default: 256 MiB, or 5% of a smaller disk than 5 GiB.</summary>
    public string? MinFree { get; set; }

    /// <summary>The most that the node sends to other nodes, and the most that it receives, such as <c>50MB/s</c>. Default: no limit; at least 100 kB/s.</summary>
    public string? Bandwidth { get; set; }

    /// <summary>How often every cached file is verified. Default <c>7d</c>; at least a second.</summary>
    public string ScrubPeriod
    {
        get;
        set => field = string.IsNullOrWhiteSpace(value) ? "7d" : value;
    } = "7d";

    /// <summary>Local directories whose files are added to the cache when any node asks for their checksum. Default: none.</summary>
    public IList<string> Offer
    {
        get;
        init => field = value ?? [];
    } = [];

    public long? QuotaBytes => SizeText.ParseBytes(Quota);

    public long? MinFreeBytes => SizeText.ParseBytes(MinFree);

    public long? BytesPerSecond => SizeText.ParseBytesPerSecond(Bandwidth);

    public TimeSpan ScrubSpan => DurationText.TryParse(ScrubPeriod, out var span, out _) ? span : TimeSpan.Zero;

    internal IEnumerable<string> Problems()
    {
        if (!string.IsNullOrWhiteSpace(Quota) && QuotaBytes is not > 0)
            yield return $"'{Quota}' can't be the cache's quota: set Crux:Files:Quota or give --files-quota with a size above zero, such as 20GiB.";
        if (!string.IsNullOrWhiteSpace(MinFree) && MinFreeBytes is null)
            yield return $"'{MinFree}' is not a size: set Crux:Files:MinFree or give --files-min-free with one such as 2GiB.";
        if (!string.IsNullOrWhiteSpace(Bandwidth) && BytesPerSecond is not >= MinBytesPerSecond)
            yield return $"'{Bandwidth}' is not a rate of at least 100kB/s: set Crux:Files:Bandwidth or give --files-bandwidth with one such as 50MB/s or 400Mbit/s.";
        if (ScrubSpan < TimeSpan.FromSeconds(1))
            yield return $"'{ScrubPeriod}' is not a period of at least a second: set Crux:Files:ScrubPeriod to one such as 7d.";
    }
}
