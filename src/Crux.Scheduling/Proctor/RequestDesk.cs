using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Rollouts;
using Google.Protobuf;

namespace Crux.Scheduling.Proctor;

/// <summary>
/// Takes requests into the services' records. All requests that wait are judged in one trial, so one apply has one check of fit.
/// </summary>
internal sealed class RequestDesk(ServiceQueue queue, Dependents dependents)
{
    private readonly SortedSet<string> _waiting = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ChangeVerdict> _verdicts = [];

    /// <summary>How many trials it has run.</summary>
    public int Trials { get; private set; }

    /// <summary>Call it when the intent has changed for a service.</summary>
    public void Review(string name, Catalog catalog)
    {
        _verdicts.Remove(name);
        if (
            catalog.Services.GetValueOrDefault(name) is { Record: not null } versions
            && Waits(versions, catalog.Intent)
        )
            _waiting.Add(name);
        else
            _waiting.Remove(name);
    }

    /// <summary>Whether a service has a request, or one that was refused and that <c>--allow-stop</c> may now let through.</summary>
    public static bool Waits(ServiceVersions versions, IntentSnapshot intent) =>
        versions.Untrusted is null
        && (
            versions.HasRequest || (versions.Record is { Refusal.Length: > 0 } && intent.AllowsStop(versions.Requested))
        );

    /// <summary>The record with the request taken, and the order that lets proctor stop what it gives up.</summary>
    public (RolloutRecord Record, InfoWrite? Order) Take(
        ServiceVersions versions,
        IReadOnlyList<PlacedInstance> instances,
        Situation situation,
        PlanningTable table
    )
    {
        var verdict = default(ChangeVerdict);
        var record = new RequestIntake(situation.Catalog, FindRefusal, situation.NowUnixMs).Take(versions, instances);
        if (record.Refusal.Length > 0 || verdict is null or { Shrinks: false, Interrupts: false })
            return (record, null);

        // A fixed count needs no order. A count of nodes does, since the reconciler can't tell why it has fallen.
        var counting = dependents
            .Of(versions.Name)
            .Where(name =>
                situation.Catalog.Services.GetValueOrDefault(name)?.Effective
                    is { Statement: { On: null, CountsNodes: true } }
            );
        var order = new StopOrder { SurplusOnly = true, Services = { counting.Where(_ => verdict.Shrinks) } };
        if (verdict.Interrupts || verdict.Plan.Service.CountsNodes)
            order.Services.Add(versions.Name);
        return (record, order.Services.Count == 0 ? null : StopOrderRules.Write($"request-{versions.Name}", order));

        string? FindRefusal(ListedService next)
        {
            verdict = Judge(next, situation, table);
            return verdict.FindRefusal(situation.Intent.AllowsStop(next));
        }
    }

    /// <summary>The write of a record, with the documents that it needs. It fails if an operator has changed the record meanwhile.</summary>
    public static InfoTransaction Store(
        RolloutRecord record,
        InfoWrite? order,
        ServiceVersions versions,
        Catalog catalog
    )
    {
        var key = IntentKeys.Rollouts + versions.Name;
        var documents = record
            .Documents.Distinct()
            .Select(hash => catalog.Find(versions, hash))
            .OfType<Document>()
            .Select(document => new InfoWrite(IntentKeys.Documents + document.Hash, document.Bytes));
        InfoWrite[] orders = order is null ? [] : [order];
        return new(
            [new(key, catalog.Intent.RevisionOf(key))],
            [new(key, record.ToByteArray()), .. documents, .. orders]
        );
    }

    private ChangeVerdict Judge(ListedService next, Situation situation, PlanningTable table)
    {
        if (_verdicts.GetValueOrDefault(next.Name) is { } known && ReferenceEquals(known.Service, next))
            return known;
        var others = _waiting
            .Where(name => name != next.Name && !_verdicts.ContainsKey(name))
            .Select(name => situation.Catalog.Services[name].Requested)
            .Where(service => service.Problem is null);
        Trials++;
        foreach (
            var verdict in new ChangeTrial(situation, table.Copy()).Judge(
                [next, .. others],
                _waiting.Concat(queue.Requested)
            )
        )
            _verdicts[verdict.Service.Name] = verdict;
        return _verdicts[next.Name];
    }
}
