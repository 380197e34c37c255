namespace Crux.Operations.Manifests;

/// <summary>The answer of <c>crux manifest list</c>.</summary>
[AnswerOf("manifest list")]
public sealed record ManifestListJson(IReadOnlyList<ManifestJson> Manifests);
