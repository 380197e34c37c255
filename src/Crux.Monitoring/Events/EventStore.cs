using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Monitoring.Events;

/// <summary>A node's newest events, in memory and in one file.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class EventStore(string path, MonitorReporter reporter)
{
    /// <summary>Beyond this, the service or kind with the most events loses its oldest, so a crash loop does not erase the rest.</summary>
    public const int MaxEvents = 20_000;

    /// <summary>So many stay whatever their age.</summary>
    public const int MinEvents = 1_000;

    /// <summary>It covers the logs' default, and what <c>logs keep</c> mostly asks.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromDays(30);

    private const int Version = 1,
        MaxTextLength = 1_000;

    private readonly List<FlockEvent> _events = [];
    private readonly Dictionary<(string, string), int> _counts = [];
    private readonly ExpiryClock _expiry = new(TimeProvider.System);
    private bool _hasWarned;

    public int Count
    {
        get
        {
            lock (_events)
                return _events.Count;
        }
    }

    public List<FlockEvent> List()
    {
        lock (_events)
            return [.. _events];
    }

    public void Add(FlockEvent happened)
    {
        happened.Text = happened.Text[..Math.Min(happened.Text.Length, MaxTextLength)];
        lock (_events)
        {
            _events.Add(happened);
            _counts[SourceOf(happened)] = _counts.GetValueOrDefault(SourceOf(happened)) + 1;
            var now = Math.Min(happened.UnixMs, _expiry.UnixMs);
            while (_events.Count > MinEvents && now - _events[0].UnixMs > Memory.TotalMilliseconds)
                RemoveAt(0);
            if (_events.Count <= MaxEvents)
                return;
            var most = _counts.Values.Max();
            RemoveAt(_events.FindIndex(it => _counts[SourceOf(it)] == most));
        }
    }

    public void Load() =>
        Try(() =>
        {
            if (
                File.Exists(path)
                && StoredEvents.Parser.ParseFrom(File.ReadAllBytes(path)) is { Version: Version } stored
            )
                stored.Events.ToList().ForEach(Add);
        });

    public void Save() =>
        Try(() => DurableFile.Replace(path, new StoredEvents { Version = Version, Events = { List() } }.ToByteArray()));

    private static (string, string) SourceOf(FlockEvent happened) => (happened.Kind, happened.Service);

    private void RemoveAt(int index)
    {
        if (--_counts[SourceOf(_events[index])] == 0)
            _counts.Remove(SourceOf(_events[index]));
        _events.RemoveAt(index);
    }

    // A damaged file or a full disk costs history, and must not stop the node.
    private void Try(Action access)
    {
        try
        {
            access();
            _hasWarned = false;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            if (!_hasWarned)
                reporter.HistoryProblem(path, problem.Message);
            _hasWarned = true;
        }
    }
}
