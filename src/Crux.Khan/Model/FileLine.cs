namespace Crux.Khan.Model;

/// <summary>A <c>file</c> line.</summary>
/// <param name="Source">The path of its template; empty if the line has the text.</param>
/// <param name="Mode">Its permission bits; null if the line has no <c>mode</c>.</param>
public sealed record FileLine(string Path, string Source, int? Mode)
{
    /// <summary>The content, if the line itself has it.</summary>
    public TemplateText? Text { get; init; }

    /// <summary>Whether the source is copied as it is, with no variables.</summary>
    public bool IsVerbatim { get; init; }

    /// <summary>In a container: whom it belongs to; null if the line has no <c>owner</c>.</summary>
    public FileOwner? Owner { get; init; }

    /// <summary>Whether it belongs to the container's user instead, if that user could not read it.</summary>
    public bool IsReadable { get; init; }
}
