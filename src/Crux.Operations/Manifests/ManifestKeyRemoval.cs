namespace Crux.Operations.Manifests;

/// <summary>Values or secrets to remove from a manifest.</summary>
public sealed record ManifestKeyRemoval(string App, IReadOnlyList<string> Keys);
