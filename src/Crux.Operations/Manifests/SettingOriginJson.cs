namespace Crux.Operations.Manifests;

/// <summary>The answer of <c>crux manifest explain</c>.</summary>
[AnswerOf("manifest explain")]
public sealed record SettingOriginJson(
    string App,
    string Key,
    long Version,
    string? Value,
    bool Secret,
    IReadOnlyList<ProcessLayerJson> Processes
);
