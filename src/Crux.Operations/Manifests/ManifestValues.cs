using Crux.Operations.Settings;

namespace Crux.Operations.Manifests;

/// <summary>Values to set in a manifest.</summary>
public sealed record ManifestValues(string App, IReadOnlyList<Setting> Settings);
