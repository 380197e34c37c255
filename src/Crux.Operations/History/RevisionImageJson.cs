namespace Crux.Operations.History;

/// <summary>An image or a published program of a revision.</summary>
/// <param name="Image">As the list names it; for a published program, its instance.</param>
/// <param name="Digest">What the tag named in its registry; null if it came from none, or if that is unknown.</param>
/// <param name="Id">The checksum of the image's configuration, or of the program's archive.</param>
public sealed record RevisionImageJson(string Image, string? Digest, string Id, List<string> Services);
