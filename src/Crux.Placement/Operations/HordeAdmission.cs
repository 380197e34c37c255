using Crux.Node.Systems;
using Crux.Placement.Hordes;
using Crux.Placement.Lists;
using Crux.Store;

namespace Crux.Placement.Operations;

/// <summary>Admits lists and updates to a horde. Each method returns warnings, and throws if the horde denies the change.</summary>
internal sealed class HordeAdmission(NodeContext node)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The verdict holds only while <see cref="IntentKeys.ListsLock"/> is unchanged. Null if proctor has judged another revision than that of <paramref name="intent"/>.</summary>
    public Task<List<string>?> TryAdmitAsync(AppliedList list, Intent intent, CancellationToken cancellationToken) =>
        TryAdmitAsync(list.Body.Horde, intent.Bound(list), new() { List = list.Body }, intent, cancellationToken);

    /// <summary>The same for a service that goes back to <paramref name="previous"/>.</summary>
    public Task<List<string>?> TryAdmitRevertAsync(ListedService previous, Intent intent, CancellationToken cancellationToken) =>
        TryAdmitAsync(previous.Horde, [previous], new() { Horde = previous.Horde, Revert = previous.Name }, intent, cancellationToken);

    /// <summary>Checks all but the sum of what the horde reserves.</summary>
    public async Task<List<string>> AdmitAsync(string horde, IEnumerable<ListedService> services, Intent intent, CancellationToken cancellationToken)
    {
        if (horde.Length == 0)
            return [];
        intent = intent with { Published = Intent.Of(await node.Get<IGroupInfo>().ListAsync($"{IntentKeys.Muster}{horde}/", cancellationToken)).Published };
        return AdmissionRules.Enforce(horde, services.SelectMany(service => AdmissionRules.Check(service, intent, Signatures.Of(node).With(intent.Hordes))));
    }

    private async Task<List<string>?> TryAdmitAsync(string horde, IEnumerable<ListedService> services, PreviewRequest change, Intent intent, CancellationToken cancellationToken)
    {
        if (intent.Hordes.SettingsOf(horde) is not { } settings || AdmissionRules.QuotaOf(settings) is null)
            return await AdmitAsync(horde, services, intent, cancellationToken);
        // Counts can depend on the nodes, which only proctor knows.
        var preview = await new ProctorQueries(node).PreviewAsync(change, cancellationToken);
        if (preview.ListsRevision == intent.ListsLock && preview.Admission is { } verdict)
            return AdmissionRules.Enforce(horde, verdict.Violations);
        await Task.Delay(RetryPause, node.Clock.Time, cancellationToken);
        return null;
    }
}
