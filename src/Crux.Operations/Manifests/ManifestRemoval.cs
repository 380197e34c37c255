namespace Crux.Operations.Manifests;

/// <summary>A manifest to delete with its history and its secrets.</summary>
public sealed record ManifestRemoval(string App, bool IsConfirmed);
