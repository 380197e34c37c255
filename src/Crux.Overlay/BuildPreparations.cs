using Crux.Contracts.Files;
using Crux.Node.Systems;
using Crux.Pastiche;

namespace Crux.Overlay;

/// <summary>Fetches, unpacks and checks builds in the background, one at a time, and removes those that the node no longer needs.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class BuildPreparations(
    OverlayStore store,
    Func<OverlayState> state,
    NodeContext node,
    IPastiche pastiche,
    CancellationToken stopping
)
{
    /// <summary>The stored order and one that is being checked. A further one replaces the oldest that has ended, or waits.</summary>
    private const int MaxOrders = 2;

    public static readonly TimeSpan FetchLimit = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(30);

    private readonly List<(OverlayOrder Order, Task<(string? Problem, Instant At)> Work)> _known = [];

    /// <summary>Checking, ready or refused. Starts the work if needed.</summary>
    public NodeProgress Look(OverlayOrder order)
    {
        if (order.Instance.Length == 0)
            return new NodeProgress { Stage = NodeStage.Ready };
        _known.RemoveAll(it =>
            it.Work is { IsCompleted: true, Result: (not null, var at) } && node.Clock.Now() - at > RetryAfter
        );
        var work = _known.Find(it => it.Order.Equals(order)).Work;
        if (work is null && _known.TrueForAll(it => it.Work.IsCompleted))
        {
            if (_known.Count == MaxOrders)
                _known.RemoveAt(0);
            var now = state();
            OverlayOrder?[] kept =
            [
                now.Current,
                now.Previous,
                now.Trial,
                .. _known.Where(it => it.Work.Result.Problem is null).Select(it => it.Order),
            ];
            _known.Add((order, Task.Run(async () => (await PrepareAsync(order, kept), node.Clock.Now()))));
        }
        return work is not { IsCompleted: true }
            ? new NodeProgress { Stage = NodeStage.Checking }
            : new NodeProgress
            {
                Stage = work.Result.Problem is null ? NodeStage.Ready : NodeStage.Refused,
                Reason = work.Result.Problem ?? "",
            };
    }

    private async Task<string?> PrepareAsync(OverlayOrder order, OverlayOrder?[] kept)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(FetchLimit);
        try
        {
            store.KeepOnly(kept);
            if (!store.Has(order))
                store.Unpack(order, await pastiche.FetchAsync(Checksum.Parse(order.Checksum), limit.Token));
            return await BuildCheck.FindProblemAsync(store.ProgramOf(order), order, node.Facts.Version, stopping);
        }
        catch (OperationCanceledException)
        {
            return $"{order.Instance} did not arrive in time. Try again.";
        }
        catch (Exception problem)
        {
            // Whatever is wrong with a new build must not stop the running one.
            return $"{order.Instance} can't be fetched or unpacked: {problem.Message}";
        }
    }
}
