using Crux.Contracts.Files;
using Crux.Pastiche;

namespace Crux.Operations.Files;

/// <summary>One thing to do to one file on many nodes.</summary>
/// <param name="Nodes">Names or a khan set; null for the file's holders.</param>
public sealed record FileChore(FileAction Action, Checksum Sum, string? Nodes);
