using Crux.Monitoring.Alerts.Rules;
using Crux.Monitoring.Alerts.Sending;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store;

namespace Crux.Monitoring.Alerts.Hosting;

/// <summary>This node's own answers to an operator. They are best on the leader.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class AlertAnswers(
    NodeContext node,
    ReceiverStore store,
    ReceiverCache cache,
    SignSource signs,
    AlertDriver driver,
    AlertSender sender
)
{
    /// <summary>Further alerts and problems are only counted.</summary>
    private const int MaxListed = 500;

    public async Task<AlertListing> ListAsync(CancellationToken cancellationToken)
    {
        var receivers = await ListReceiversAsync(cancellationToken);
        var ledger = driver.CopyLedger();
        // Without a receiver nobody keeps the ledger current.
        List<Alert> alerts = receivers.Count == 0 ? [] : [.. ledger.Alerts.Values, .. ledger.Earlier];
        foreach (var log in ledger.Receivers.Values)
            log.Told.Clear();
        foreach (var alert in alerts.Where(it => it.EndedUnixMs == 0))
            alert.EndedUnixMs = alert.HealedUnixMs;
        return new()
        {
            Receivers =
            {
                receivers.Select(it => new ReceiverStatus
                {
                    Receiver = it,
                    Log = store.IsRestored(it)
                        ? new() { Failure = ReceiverStore.RestoredText }
                        : ledger.Receivers.GetValueOrDefault(it.Reference) ?? new(),
                }),
            },
            Alerts = { alerts.OrderBy(it => (it.EndedUnixMs > 0, -it.SinceUnixMs)).Take(MaxListed) },
            FurtherAlerts = Math.Max(0, alerts.Count - MaxListed),
        };
    }

    public async Task<ProblemListing> CheckAsync(AlertFilter filter, CancellationToken cancellationToken)
    {
        if (filter.Kinds.Select(AlertKinds.FindProblem).FirstOrDefault(it => it is not null) is { } invalid)
            throw CallFault.Refused(invalid);
        var seen = await signs.ObserveAsync(await signs.AskSystemsAsync(cancellationToken), cancellationToken);
        // A filter must not hide that nothing could be checked.
        var wrong = seen
            .Problems.Where(it => seen.ExcuseOf(it) != Excuse.Requested)
            .Where(it => AlertKinds.Matches(filter, it) || it.Kind is "proctor-unavailable" or "proctor-starting");
        var problems = AlertText.Summarize(wrong);
        return new()
        {
            Problems = { problems.Take(MaxListed) },
            FurtherProblems = Math.Max(0, problems.Count - MaxListed),
        };
    }

    public async Task<Receiver> TestAsync(string name, CancellationToken cancellationToken)
    {
        var (entry, receiver) = await store.GetAsync(name, cancellationToken);
        var url = (await store.Secrets.ReadAsync([receiver.Reference], cancellationToken))[receiver.Reference];
        var message = AlertMessage.OfTest(receiver, node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds());
        if ((await sender.SendAsync(message, url, cancellationToken)).Failure is { } failure)
            throw CallFault.Refused($"{name} did not take the message from {node.Facts.Name}. {failure}");
        if (store.IsRestored(receiver))
            await store.AdoptAsync(entry, receiver, cancellationToken);
        driver.NoteTested(receiver);
        return receiver;
    }

    private async Task<IReadOnlyList<Receiver>> ListReceiversAsync(CancellationToken cancellationToken)
    {
        var own = cache.Current.Receivers;
        // The store would only say after some seconds that it has no majority.
        if (own.Count > 0 && node.View.Current.Grade != LeaderGrade.Fenced)
            return own;
        try
        {
            return await store.ListAsync(cancellationToken);
        }
        catch (GroupInfoException) when (own.Count > 0)
        {
            return own;
        }
    }
}
