namespace Crux.Operations.Lists;

/// <summary>Something that a container has inside the folder of a <c>files</c> line.</summary>
internal sealed record InnerPlace(string Path, bool IsFile)
{
    /// <summary>Whether it is a file or a folder of the list.</summary>
    public bool IsShipped { get; init; }

    /// <summary>Whether its line has the content, which may be a secret.</summary>
    public bool IsWithheld { get; init; }
}
