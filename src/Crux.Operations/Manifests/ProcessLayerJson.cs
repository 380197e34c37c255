namespace Crux.Operations.Manifests;

/// <summary>Where one process gets a value from. The version is null if it did not answer.</summary>
public sealed record ProcessLayerJson(
    string Node,
    string Name,
    long? Version,
    string? Layer,
    IReadOnlyList<string> Overrides
);
