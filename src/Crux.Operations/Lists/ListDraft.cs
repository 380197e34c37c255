using Crux.Intent;
using Crux.Operations.Manifests;
using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>All that one apply commits: a resolved list, and what it does to the manifests of its services.</summary>
public sealed record ListDraft(ListBody Body)
{
    internal IReadOnlyList<ManifestUpdate> Manifests { get; init; } = [];

    internal PreviewRequest ToPreview() =>
        new() { List = Body, ListManifests = { Manifests.Where(it => it.Next is not null).Select(it => it.Document) } };

    /// <summary>The settings and secrets that it changes.</summary>
    internal List<ServiceSettingJson> ListSettings() =>
        [.. Manifests.SelectMany(it => ServiceSettingJson.Of(it.Present.App, it.Changes))];
}
