using Crux.Intent;
using Crux.Operations.Manifests;
using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Operations.Lists;

/// <summary>All that one apply commits: a resolved list, and what it does to the manifests of its services.</summary>
public sealed record ListDraft(ListBody Body)
{
    internal IReadOnlyList<ManifestUpdate> Manifests { get; init; } = [];

    /// <summary>What <c>--if-plan</c> compares; null for <see cref="Body"/>.</summary>
    internal ListBody? Planned { get; init; }

    /// <summary>The revision of the list's history that it brings back; 0 for none.</summary>
    internal long RollbackTo { get; init; }

    /// <summary>The services that it applies; empty for all.</summary>
    internal IReadOnlyCollection<string> Only { get; init; } = [];

    /// <summary>The service whose count is all that it changes; empty for none.</summary>
    internal string Scaled { get; init; } = "";

    /// <summary>Whether it only gives the list and its manifests another signer.</summary>
    internal bool TakesOver { get; init; }

    /// <summary>What the operator should know of how it was made, in sentences.</summary>
    internal IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>What proctor would do with it.</summary>
    internal async Task<PreviewReply> PreviewAsync(PlacementClient client, CancellationToken cancellationToken)
    {
        var request = new PreviewRequest
        {
            List = Body,
            ListManifests = { Manifests.Where(it => it.Next is not null).Select(it => it.Document) },
            Scaled = Scaled,
            Only = { Only },
            RollbackTo = RollbackTo,
        };
        return await client.Calls.PreviewAsync(request, client.Options(cancellationToken));
    }

    /// <summary>The settings and secrets that it changes.</summary>
    internal List<ServiceSettingJson> ListSettings() =>
        [.. Manifests.SelectMany(it => ServiceSettingJson.Of(it.Present.App, it.Changes))];
}
