using System.Threading.Channels;
using Crux.Machines.Registry;
using Crux.Node.Systems;
using Crux.Picket;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Monitoring.History;

/// <summary>Reads the node's instances at each step. With no instance, request or history, it has no timer.</summary>
internal sealed class HistoryDriver
{
    /// <summary>CPU use over a shorter time would be mostly noise, so such a first step is joined to the next.</summary>
    private const long ShortestStepMs = 2_000;

    private readonly IPicket _picket;
    private readonly NodeContext _node;
    private readonly string _path;
    private readonly Channel<bool> _work = Channel.CreateBounded<bool>(1);

    public HistoryDriver(NodeContext node, IPicket picket)
    {
        _picket = picket;
        _node = node;
        _path = Path.Combine(node.FlockDirectory, "history");
        node.RequestsRouted = (service, requests, errors) =>
        {
            Book.AddRouted(service, requests, errors);
            _work.Writer.TryWrite(true);
        };
    }

    public HistoryBook Book { get; } = new();

    private long UnixMs => _node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task RunAsync(CancellationToken stopping)
    {
        Try(Load);
        try
        {
            await Task.WhenAll(FollowPicketAsync(stopping), SampleAsync(stopping));
        }
        finally
        {
            if (!Book.IsEmpty)
                Try(() => DurableFile.Replace(_path, Book.Export().ToByteArray()));
        }
    }

    private void Load()
    {
        if (!File.Exists(_path))
            return;
        var bytes = File.ReadAllBytes(_path);
        File.Delete(_path);
        Book.Import(StoredHistory.Parser.ParseFrom(bytes));
        _work.Writer.TryWrite(true);
    }

    private async Task FollowPicketAsync(CancellationToken stopping)
    {
        await foreach (var statuses in _picket.WatchAsync(stopping))
        {
            if (statuses.Any(status => status.Pid != 0))
                _work.Writer.TryWrite(true);
        }
    }

    private async Task SampleAsync(CancellationToken stopping)
    {
        while (await _work.Reader.ReadAsync(stopping))
        {
            Book.Begin(UnixMs, await ReadAsync(stopping));
            do
            {
                var now = UnixMs;
                var due = (((now + ShortestStepMs) / HistoryPoints.StepMs) + 1) * HistoryPoints.StepMs;
                await Task.Delay(TimeSpan.FromMilliseconds(due - now), _node.Clock.Time, stopping);
                Book.EndStep(UnixMs, await ReadAsync(stopping));
            } while (!Book.IsEmpty);
        }
    }

    private async Task<List<ProcessReading>> ReadAsync(CancellationToken stopping)
    {
        var uses = _picket.ReadUsage();
        if (uses.Count == 0)
            return [];
        var calls = (await _node.Heartbeater.ListCallsAsync(stopping)).ToLookup(
            it => Staging.Of(it.Entry)?.Id,
            it => it.Calls
        );
        return
        [
            .. from use in uses
            let own = calls[use.Status.Id].ToList()
            select new ProcessReading(
                ServiceNames.ApiOf(use.Status.Instance),
                $"{use.Status.Id} {use.Status.Pid}",
                use.Status.StartedUnixMs,
                use.CpuSeconds,
                use.MemoryBytes,
                own.Count == 0 ? null : (own.Sum(it => it.Finished), own.Sum(it => it.Failed))
            ),
        ];
    }

    // A damaged file or a full disk costs history, and must not stop the node.
    private void Try(Action access)
    {
        try
        {
            access();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            new MonitorReporter(_node.Loggers).UsageHistoryProblem(_path, problem.Message);
        }
    }
}
