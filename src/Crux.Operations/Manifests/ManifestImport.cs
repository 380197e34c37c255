namespace Crux.Operations.Manifests;

/// <summary>A file whose values go into a manifest.</summary>
/// <param name="Path">A file, an <c>s3://</c> URL, or "-" for standard input.</param>
public sealed record ManifestImport(string App, string Path)
{
    /// <summary>Null to choose it by the file's name.</summary>
    public string? Format { get; init; }

    /// <summary>Which of several YAML documents, from 1.</summary>
    public int? Document { get; init; }

    /// <summary>The server of an <c>s3://</c> URL.</summary>
    public string? Endpoint { get; init; }

    /// <summary>Whether the values that the file lacks are removed.</summary>
    public bool Replaces { get; init; }

    /// <summary>Whether the values of a private file become plain values too, and not secrets.</summary>
    public bool IsPlain { get; init; }
}
