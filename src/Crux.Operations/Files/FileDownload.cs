using Crux.Contracts.Files;
using Crux.Pastiche;

namespace Crux.Operations.Files;

/// <summary>A file to copy from the flock to this machine.</summary>
public sealed record FileDownload(Checksum Sum, string Path);
