namespace Crux.Cli.Manifests;

/// <summary>The answer of <c>crux manifest history</c>.</summary>
[AnswerOf("manifest history")]
internal sealed record ManifestHistoryJson(string App, IReadOnlyList<ManifestVersionJson> Versions);
