using Crux.Contracts.Files;

namespace Crux.Pastiche;

/// <summary>A file that something in group info depends on.</summary>
/// <param name="Owner">For messages, such as "the published instance web_3".</param>
public sealed record FileReference(Checksum Sum, string Owner);
