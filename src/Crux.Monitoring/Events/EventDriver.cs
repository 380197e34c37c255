using System.Threading.Channels;
using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Crux.Picket;

namespace Crux.Monitoring.Events;

/// <summary>Records what the node and picket report.</summary>
internal sealed class EventDriver(NodeContext node, IPicket picket)
{
    /// <summary>A crash loses at most the events of this time, for each thousand that are kept: a save writes them all.</summary>
    private static readonly TimeSpan SaveDelay = TimeSpan.FromSeconds(15);

    private readonly EventStore _store = new(
        Path.Combine(node.FlockDirectory, "events"),
        new MonitorReporter(node.Loggers)
    );
    private readonly Channel<bool> _unsaved = Channel.CreateBounded<bool>(1);
    private volatile HashSet<string> _placed = [];

    public LostNodes Lost { get; } = new(node);

    public IEnumerable<FlockEvent> NewestFirst => Enumerable.Reverse(_store.List());

    public void Add(FlockEvent happened)
    {
        (happened.Node, happened.UnixMs) = (
            node.Facts.Name,
            happened.UnixMs != 0 ? happened.UnixMs : node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds()
        );
        _store.Add(happened);
        _unsaved.Writer.TryWrite(true);
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        _store.Load();
        Add(new() { Kind = "node", Text = $"fulcrum {node.Facts.Version} started on {node.Facts.Name}." });
        try
        {
            await Task.WhenAll(
                FollowNodeAsync(stopping),
                FollowDeparturesAsync(stopping),
                FollowPicketAsync(stopping),
                SaveAsync(stopping)
            );
        }
        finally
        {
            Add(new() { Kind = "node", Text = $"fulcrum stopped on {node.Facts.Name}." });
            _store.Save();
        }
    }

    private async Task FollowNodeAsync(CancellationToken stopping)
    {
        await foreach (var happened in node.Events.WatchAsync(stopping))
        {
            // The other two loops record these with their cause.
            var isDuplicate =
                (happened.Kind == "service" && _placed.Contains(happened.Instance))
                || happened.Text.EndsWith(" left the view.", StringComparison.Ordinal);
            if (happened.Kind != "boot" && !isDuplicate)
                Add(
                    new()
                    {
                        UnixMs = happened.UnixMs,
                        Kind = happened.Kind,
                        Text = happened.Text,
                        Service = ServiceNames.ApiOf(happened.Instance),
                        Trouble = happened.Kind == "alarm",
                    }
                );
        }
    }

    private async Task FollowDeparturesAsync(CancellationToken stopping)
    {
        await foreach (var left in Departures.WatchAsync(node, stopping))
        {
            Lost.Add(left);
            Add(
                new()
                {
                    Kind = "member",
                    Text = left.Text,
                    Trouble = left.Why == Machines.Flock.Events.Departure.Evicted,
                }
            );
        }
    }

    private async Task FollowPicketAsync(CancellationToken stopping)
    {
        Dictionary<string, InstanceStatus>? before = null;
        await foreach (var statuses in picket.WatchAsync(stopping))
        {
            _placed = [.. statuses.Select(status => status.Instance)];
            foreach (var status in statuses)
            {
                if (
                    before is not null
                    && EventTexts.OfInstance(before.GetValueOrDefault(status.Id), status, node.Facts.Name)
                        is { } happened
                )
                    Add(happened);
                foreach (
                    var action in EventTexts.OfKernel(before?.GetValueOrDefault(status.Id), status, node.Facts.Name)
                )
                    Add(action);
            }
            before = statuses.ToDictionary(status => status.Id);
        }
    }

    private async Task SaveAsync(CancellationToken stopping)
    {
        while (await _unsaved.Reader.WaitToReadAsync(stopping))
        {
            await Task.Delay(SaveDelay * Math.Max(1, _store.Count / EventStore.MinEvents), node.Clock.Time, stopping);
            _unsaved.Reader.TryRead(out _);
            _store.Save();
        }
    }
}
