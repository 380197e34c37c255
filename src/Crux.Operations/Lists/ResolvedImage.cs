using Crux.Intent;

namespace Crux.Operations.Lists;

/// <summary>An image as a list signs it.</summary>
/// <param name="Artifact">It has no layers while they are not fetched.</param>
/// <param name="Digest">Of the manifest or the index in the registry that led to it; null if that is not known.</param>
public sealed record ResolvedImage(ListArtifact Artifact, string? Digest)
{
    /// <summary>Without a digest: whether its tag was seen to name another image.</summary>
    public bool IsSuperseded { get; init; }

    /// <summary>Whether the tag's present digest tells if the tag has moved.</summary>
    public bool HasOrigin => Digest is not null || IsSuperseded;
}
