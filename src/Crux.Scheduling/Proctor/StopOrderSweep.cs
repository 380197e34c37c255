using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Google.Protobuf;

namespace Crux.Scheduling.Proctor;

/// <summary>Ends each <see cref="StopOrder"/> when it has been carried out, so that it can't cover a later change of the world.</summary>
internal static class StopOrderSweep
{
    /// <summary>The names of the services that an order covers.</summary>
    public static IEnumerable<string> ServicesOf(StopOrder order, IntentSnapshot intent) =>
        (intent.Lists.GetValueOrDefault(order.List)?.Services.Select(service => service.Name) ?? []).Union(
            order.Services
        );

    public static IEnumerable<InfoTransaction> Find(Situation situation, ServiceBoard board)
    {
        if (situation.Restraint != Restraint.None || situation.Intent.StopOrders.IsEmpty)
            yield break;
        var absent = situation.Absent.Select(it => it.Node.ToString()).ToHashSet();
        foreach (
            var (key, order) in situation.Intent.StopOrders.Where(it => it.Value.Version <= StopOrderRules.Version)
        )
        {
            if (order.Nodes.Count > 0 && order.Nodes.All(absent.Contains))
                continue;
            var names = ServicesOf(order, situation.Intent).ToList();
            if (names.Exists(name => board.Queue.Contains(name) || IsBusy(board.Outcomes.GetValueOrDefault(name))))
                continue;

            // A node that is away may run an instance that the order was meant for.
            var lists = names
                .Select(name => situation.Catalog.Services.GetValueOrDefault(name)?.Listed.List)
                .OfType<string>()
                .ToHashSet();
            var rest = new StopOrder(order);
            rest.Nodes.Clear();
            rest.Nodes.AddRange(
                situation
                    .Absent.Where(it => order.Covers(it.Node) && lists.Any(it.MayRun))
                    .Select(it => it.Node.ToString())
            );
            yield return new(
                [new(key, situation.Intent.RevisionOf(key))],
                [new(key, rest.Nodes.Count == 0 ? null : rest.ToByteArray())]
            );
        }
    }

    private static bool IsBusy(ServiceOutcome? outcome) =>
        outcome is { HasRequest: true } or { IsStopping: true } or { RolloutChange: not null };
}
