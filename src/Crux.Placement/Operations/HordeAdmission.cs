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
    public async Task<List<string>?> TryAdmitAsync(AppliedList list, Intent intent, CancellationToken cancellationToken)
    {
        var horde = list.Body.Horde;
        if (intent.Hordes.SettingsOf(horde) is not { } settings || AdmissionRules.QuotaOf(settings) is null)
            return await AdmitAsync(horde, intent.Bound(list), intent, cancellationToken);
        // Counts can depend on the nodes, which only proctor knows.
        var preview = await new ProctorQueries(node).PreviewAsync(new() { List = list.Body }, cancellationToken);
        if (preview.ListsRevision == intent.ListsLock && preview.Admission is { } verdict)
            return AdmissionRules.Enforce(horde, verdict.Violations);
        await Task.Delay(RetryPause, node.Clock.Time, cancellationToken);
        return null;
    }

    /// <summary>Checks all but the sum of what the horde reserves.</summary>
    public async Task<List<string>> AdmitAsync(string horde, IEnumerable<ListedService> services, Intent intent, CancellationToken cancellationToken)
    {
        if (horde.Length == 0)
            return [];
        intent = intent with { Published = Intent.Of(await node.Get<IGroupInfo>().ListAsync($"{IntentKeys.Muster}{horde}/", cancellationToken)).Published };
        return AdmissionRules.Enforce(horde, services.SelectMany(service => AdmissionRules.Check(service, intent, Signatures.Of(node).With(intent.Hordes))));
    }
}
