using System.Collections.Concurrent;
using System.Threading.Channels;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Machines.Registry;
using Crux.Node.Systems;
using Crux.Picket.Tracking;
using Crux.Services.Hordes;

namespace Crux.Picket.Discovery;

/// <summary>Follows the services that this node's instances list, and has the launcher render their files again.</summary>
internal sealed class TemplateDriver(
    NodeContext node,
    StatusBoard board,
    LauncherLink launcher,
    PicketReporter reporter
)
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1);

    private readonly RenderTimes _times = new(node.Clock.Now());
    private readonly ConcurrentDictionary<(string Id, string Service), ListedAddresses> _listed = [];

    /// <summary>The addresses for a spec's files. A service that is left out keeps its last ones; see <see cref="ListedAddresses"/>.</summary>
    /// <param name="isFirst">Whether a partial answer is better than none.</param>
    public async Task<Dictionary<string, string>> FindAddressesAsync(
        InstanceSpec spec,
        bool isFirst,
        CancellationToken cancellationToken
    )
    {
        var found = new Dictionary<string, string>();
        foreach (var service in spec.Listed)
        {
            try
            {
                var answer = await QueryOf(spec, service).FindAsync(node.Reeve, cancellationToken);
                if (ChooseAddresses(spec.Id, service, answer, isFirst) is { } addresses)
                    found[service] = addresses;
            }
            catch (InvalidOperationException problem)
            {
                reporter.NotRendered(spec.Id, problem.Message);
            }
        }
        return found;
    }

    public async Task RenderAsync(InstanceSpec spec, CancellationToken cancellationToken)
    {
        // Without a signal, only its names have changed. New addresses would replace it, so they must settle first.
        if (!board.Current.Any(it => it.Status.Id == spec.Id && (!spec.HasChangeSignal || TakesSignals(it))))
            return;
        var addresses = spec.HasChangeSignal ? await FindAddressesAsync(spec, isFirst: false, cancellationToken) : [];
        await launcher.AskAsync(
            new Request
            {
                Render = new()
                {
                    Id = spec.Id,
                    Spec = spec,
                    Addresses = { addresses },
                },
            },
            cancellationToken
        );
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        while (await board.WatchAsync(stopping).AnyAsync(instances => instances.Any(IsFollower), stopping))
        {
            var changes = Channel.CreateBounded<bool>(1);
            using var watches = new ServiceWatches(node.Reeve, () => changes.Writer.TryWrite(true));
            await using var timer = node.Clock.Time.CreateTimer(
                _ => changes.Writer.TryWrite(true),
                null,
                TimeSpan.Zero,
                LookPeriod
            );
            while (
                await changes.Reader.ReadAsync(stopping)
                && board.Current.Where(IsFollower).ToList() is { Count: > 0 } followers
            )
            {
                var queries = followers.SelectMany(it =>
                    it.View.Spec.Listed.Select(service => QueryOf(it.View.Spec, service))
                );
                watches.Follow([
                    .. queries.SelectMany(query => query.Candidates).Select(selector => selector.ToString()),
                ]);
                KeepOnly([.. followers.Select(it => it.Status.Id)]);
                foreach (var instance in followers.Where(TakesSignals))
                    await RefreshAsync(instance.View.Spec, stopping);
            }
        }
    }

    private string? ChooseAddresses(string id, string service, ReeveAnswer answer, bool isFirst)
    {
        if (isFirst)
            return ListedAddresses.Serving(answer.Ranked) is { Length: > 0 } serving ? serving : null;
        var listed = _listed.GetOrAdd((id, service), _ => new());
        lock (listed)
            return listed.Update(answer, node.View.Current, node.Clock.Now());
    }

    private void KeepOnly(HashSet<string> ids)
    {
        _times.KeepOnly(ids);
        foreach (var key in _listed.Keys.Where(key => !ids.Contains(key.Id)))
            _listed.TryRemove(key, out _);
    }

    private HordeQuery QueryOf(InstanceSpec spec, string service) =>
        new(node.Facts.Group, HordeNames.HordeOf(spec.Instance), Selector.Parse(service));

    private static bool IsFollower(TrackedInstance instance) =>
        instance.Status.Phase != InstancePhase.Stopped && instance.View.Spec.Listed.Count > 0;

    private static bool TakesSignals(TrackedInstance instance) =>
        instance.Status.Phase != InstancePhase.Starting
        || Libc.BootMs - instance.View.State.StartedBootMs > RenderTimes.StartTime.TotalMilliseconds;

    private async Task RefreshAsync(InstanceSpec spec, CancellationToken cancellationToken)
    {
        var addresses = await FindAddressesAsync(spec, isFirst: false, cancellationToken);
        if (!_times.IsDue(spec, string.Concat(addresses), node.Clock.Now()))
            return;
        try
        {
            await launcher.AskAsync(
                new Request
                {
                    Render = new() { Id = spec.Id, Addresses = { addresses } },
                },
                cancellationToken
            );
            _times.Sent(spec.Id);
        }
        catch (InstanceRefusedException problem)
        {
            reporter.NotRendered(spec.Id, problem.Message);
        }
    }
}
