using Crux.Intent;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Store;

namespace Crux.Placement.Operations;

/// <summary>Admits lists and updates to a horde. Each method returns warnings, and throws if the horde denies the change.</summary>
internal sealed class HordeAdmission(NodeContext node, IGroupInfo info, ProctorQueries queries)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The verdict holds only while <see cref="IntentKeys.ListsLock"/> is unchanged. Null if proctor has judged another revision than the change rests on.</summary>
    public Task<List<string>?> TryAdmitAsync(ListChange change, CancellationToken cancellationToken) =>
        TryAdmitAsync(
            change.List!.Body.Horde,
            change.After.Bound(change.List),
            new() { List = change.List.Body, ListManifests = { change.Manifests.Select(Document.BytesOf) } },
            change.After,
            cancellationToken
        );

    /// <summary>The same for a service that goes back to <paramref name="previous"/>.</summary>
    public Task<List<string>?> TryAdmitRevertAsync(
        ListedService previous,
        IntentSnapshot intent,
        CancellationToken cancellationToken
    ) =>
        TryAdmitAsync(
            previous.Horde,
            [previous],
            new() { Horde = previous.Horde, Revert = previous.Name },
            intent,
            cancellationToken
        );

    /// <summary>Checks all but the sum of what the horde reserves.</summary>
    public async Task<List<string>> AdmitAsync(
        string horde,
        IEnumerable<ListedService> services,
        IntentSnapshot intent,
        CancellationToken cancellationToken
    )
    {
        if (horde.Length == 0)
            return [];
        intent = intent with
        {
            Published = IntentSnapshot
                .Of(await info.ListAsync($"{IntentKeys.Muster}{horde}/", cancellationToken))
                .Published,
        };
        return Enforce(
            horde,
            services.SelectMany(service =>
                AdmissionChecks.Check(service, intent, Signatures.Of(node).With(intent.Hordes))
            )
        );
    }

    /// <summary>Returns the warnings.</summary>
    /// <exception cref="Grpc.Core.RpcException">A violation is denied.</exception>
    private static List<string> Enforce(string horde, IEnumerable<Violation> violations)
    {
        const int MaxNamed = 10;
        var isDenied = violations.ToLookup(it => it.Denied, it => $"{it.Text} ({it.Rule})");
        return isDenied.Contains(true)
            ? throw CallFault.Refused(
                $"The horde '{horde}' denies this, so nothing was changed: {string.Join("; ", isDenied[true].Take(MaxNamed))}. See 'crux horde show {horde}'."
            )
            : [.. isDenied[false].Select(text => $"The horde '{horde}' warns: {text}.")];
    }

    private async Task<List<string>?> TryAdmitAsync(
        string horde,
        IEnumerable<ListedService> services,
        PreviewRequest change,
        IntentSnapshot intent,
        CancellationToken cancellationToken
    )
    {
        var settings = intent.Hordes.SettingsOf(horde);
        if (settings is null || (AdmissionRules.QuotaOf(settings) is null && settings.DiskBytes == 0))
            return await AdmitAsync(horde, services, intent, cancellationToken);
        // Counts can depend on the nodes, which only proctor knows.
        var preview = await queries.PreviewAsync(change, cancellationToken);
        if (preview.ListsRevision == intent.ListsLock && preview.Admission is { } verdict)
            return Enforce(horde, verdict.Violations);
        await Task.Delay(RetryPause, node.Clock.Time, cancellationToken);
        return null;
    }
}
