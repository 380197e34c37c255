using Crux.Contracts.Files;

namespace Crux.Pastiche.Cache;

/// <summary>One copy in the cache. A copy that replaces a damaged one is another object.</summary>
internal sealed class CachedFile(Checksum sum, long sizeBytes, DateTimeOffset lastUse)
{
    public Checksum Sum => sum;

    public long SizeBytes => sizeBytes;

    /// <summary>Kept as the file's modification time, so that it survives a restart.</summary>
    public DateTimeOffset LastUse { get; set; } = lastUse;

    /// <summary>The copy is about to be deleted, so no other node may count on it. A use cancels the deletion.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>How far the latest verification has come.</summary>
    public long VerifiedBytes { get; set; }
}
