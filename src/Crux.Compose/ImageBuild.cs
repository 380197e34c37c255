namespace Crux.Compose;

/// <summary>An image that must be built before the list is applied.</summary>
/// <param name="Service">Its name in the Compose file.</param>
/// <param name="Archive">The path in the list's <c>image</c> line.</param>
/// <param name="Arguments">What follows <c>build</c> for podman, buildah and docker; the last one is the context.</param>
public sealed record ImageBuild(
    string Service,
    Place Place,
    string Tag,
    string Archive,
    IReadOnlyList<string> Arguments
)
{
    /// <summary>The build arguments that may be secrets. The builder gets their values in its environment.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <summary>The length of its service's chain of dependencies. Lower ones are built first.</summary>
    public int Depth { get; init; }

    /// <summary>The text of <c>dockerfile_inline</c>, for the builder's standard input.</summary>
    public string? Dockerfile { get; init; }
}
