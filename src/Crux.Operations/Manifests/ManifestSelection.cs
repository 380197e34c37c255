namespace Crux.Operations.Manifests;

/// <summary>A version of a manifest, or one value of it.</summary>
/// <param name="Version">Null for the current one.</param>
public sealed record ManifestSelection(string App, long? Version = null, string? Key = null);
