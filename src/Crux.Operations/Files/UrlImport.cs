namespace Crux.Operations.Files;

/// <summary>A URL whose content is to be stored in the flock.</summary>
/// <param name="Nodes">Names or a khan set of the nodes that get a copy too.</param>
public sealed record UrlImport(UrlSource Source, string? Nodes);
