namespace Crux.Cli.Manifests;

/// <summary>The answer of <c>crux manifest list</c>.</summary>
[AnswerOf("manifest list")]
internal sealed record ManifestListJson(IReadOnlyList<ManifestJson> Manifests);
