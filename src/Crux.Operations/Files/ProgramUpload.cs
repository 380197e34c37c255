namespace Crux.Operations.Files;

/// <summary>A program to publish.</summary>
/// <param name="Source">Its URL, or in place of that a path or the reference of an image.</param>
public sealed record ProgramUpload(UrlSource Source, InstanceName Instance)
{
    /// <summary>The program inside it, if there are several.</summary>
    public string? Exec { get; init; }

    /// <summary>For a plugin, its method.</summary>
    public string? Function { get; init; }

    /// <summary>For an image with several architectures.</summary>
    public string? Arch { get; init; }
}
