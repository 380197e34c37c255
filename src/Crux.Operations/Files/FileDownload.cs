using Crux.Contracts.Files;

namespace Crux.Operations.Files;

/// <summary>A file to copy from the flock to this machine.</summary>
public sealed record FileDownload(Checksum Sum, string Path);
