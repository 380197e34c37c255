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

    /// <summary>The <c>once</c> jobs that a rollback does not run again.</summary>
    internal IReadOnlyCollection<string> FinishedJobs { get; init; } = [];

    /// <summary>What proctor would do with it.</summary>
    internal async Task<PreviewReply> PreviewAsync(PlacementClient client, CancellationToken cancellationToken)
    {
        var request = new PreviewRequest
        {
            List = Body,
            ListManifests = { Manifests.Where(it => it.Next is not null).Select(it => it.Document) },
        };
        var preview = await client.Calls.PreviewAsync(request, client.Options(cancellationToken));

        // Proctor previews a whole apply, which would also retry what has failed in the other services, and run changed jobs.
        foreach (
            var other in preview.Services.Where(it => IsLeftAlone(it.Name) && !it.Before.Equals(it.After)).ToList()
        )
            preview.Services.Remove(other);
        foreach (var other in preview.Objections.Where(it => it.Service.Length > 0 && IsLeftAlone(it.Service)).ToList())
            preview.Objections.Remove(other);
        foreach (var job in preview.Services.Where(it => FinishedJobs.Contains(it.Name)))
        {
            job.Steps.Clear();
            job.Totals.Clear();
            job.Unplaced = 0;
        }
        return preview;

        bool IsLeftAlone(string service) => Only.Count > 0 && !Only.Contains(service);
    }

    /// <summary>The settings and secrets that it changes.</summary>
    internal List<ServiceSettingJson> ListSettings() =>
        [.. Manifests.SelectMany(it => ServiceSettingJson.Of(it.Present.App, it.Changes))];
}
