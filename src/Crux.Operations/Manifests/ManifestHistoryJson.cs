namespace Crux.Operations.Manifests;

/// <summary>The answer of <c>crux manifest history</c>.</summary>
[AnswerOf("manifest history")]
public sealed record ManifestHistoryJson(string App, IReadOnlyList<ManifestVersionJson> Versions);
