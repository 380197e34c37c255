using Crux.Cli.Text;
using Crux.Contracts.Files;
using Crux.Pastiche;

namespace Crux.Cli.Files;

/// <summary>A file to copy from the flock to this machine.</summary>
internal sealed record FileDownload(Checksum Sum, string Path);
