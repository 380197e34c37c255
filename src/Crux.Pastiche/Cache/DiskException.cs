namespace Crux.Pastiche.Cache;

/// <summary>This node can't store a file, so fetching it from another source is of no use.</summary>
internal sealed class DiskException(string message) : IOException(message);
