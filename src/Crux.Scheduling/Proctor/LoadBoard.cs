using System.Collections.Immutable;
using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Load;
using Google.Protobuf;

namespace Crux.Scheduling.Proctor;

/// <summary>Proctor's counts for the services that follow their load. Only a new count has a service planned again.</summary>
/// <remarks>A count takes effect before it is stored, so a waiting request does not wait for the store too.</remarks>
internal sealed class LoadBoard
{
    public const uint Version = 1;

    /// <summary>How often it looks at all services, for their timers and their instances.</summary>
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(900);

    private readonly LoadBook _book = new();
    private readonly SortedDictionary<string, ScaledService> _services = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _due = new(StringComparer.Ordinal),
        _rising = new(StringComparer.Ordinal),
        _unstored = new(StringComparer.Ordinal);
    private Restraint _restraint = Restraint.Starting;
    private Instant _nextLook;

    public ImmutableDictionary<string, ScaledCount> Counts { get; private set; } = [];

    public ImmutableDictionary<string, LoadStatus> Statuses { get; private set; } = [];

    /// <summary>Call it after each change of group info.</summary>
    /// <param name="touched">Null for all services.</param>
    public void Follow(Catalog catalog, IEnumerable<string>? touched)
    {
        foreach (var name in touched ?? [.. catalog.Services.Keys.Union(_services.Keys)])
        {
            if (catalog.Services.GetValueOrDefault(name)?.Effective?.Statement.FollowsLoad == true)
                Add(name, catalog);
            else if (_services.ContainsKey(name))
                Remove(name);
        }
        _unstored.RemoveWhere(name => _services[name].Record.Equals(catalog.Intent.Counts.GetValueOrDefault(name)));
    }

    /// <inheritdoc cref="LoadBook.Take"/>
    public void Take(NodeId node, NodeLoad? report, Instant now)
    {
        _book.Take(node, report, now);
        if (report is null)
            return;
        // The others can wait for the next look at all.
        foreach (var name in report.Urgent.Where(_services.ContainsKey))
            _due.Add(name);
    }

    /// <summary>Looks at the services that are due, and returns those whose count or record has changed.</summary>
    /// <param name="ingress">Null if it is not known which nodes serve routes.</param>
    public List<string> Decide(
        Situation situation,
        IReadOnlyDictionary<string, ServiceOutcome> outcomes,
        IReadOnlySet<NodeId>? ingress
    )
    {
        var adopts = _restraint != Restraint.None || situation.Restraint != Restraint.None;
        var isAll = situation.Now >= _nextLook || situation.Restraint != _restraint;
        _restraint = situation.Restraint;
        if (isAll)
            _nextLook = situation.Now + LookPeriod;
        IReadOnlyCollection<string> names = isAll ? _services.Keys : _due;
        var hasAllRequests = names.Count > 0 && ingress is { Count: > 0 } && ingress.All(_book.CountsRequests);

        var changed = new List<string>();
        foreach (var name in names)
        {
            var (service, outcome) = (_services[name], outcomes.GetValueOrDefault(name));
            var before = service.Record;
            var facts = FactsOf(name, outcome, situation) with { HasAllRequests = hasAllRequests };
            var status = service.Look(facts, outcome, situation, adopts);
            if (!status.Equals(Statuses.GetValueOrDefault(name)))
                Statuses = Statuses.SetItem(name, status);
            if (Publish(name, before))
                changed.Add(name);
        }
        _due.Clear();
        return changed;
    }

    /// <summary>Call it after the services were planned. Returns those whose count or record has changed.</summary>
    /// <param name="isStale">Whether a service has yet to be planned.</param>
    public List<string> EndRises(
        IReadOnlyDictionary<string, ServiceOutcome> outcomes,
        Func<string, bool> isStale,
        Instant now
    )
    {
        var ended = _rising.Where(name => !isStale(name)).ToList();
        foreach (var name in ended)
        {
            var before = _services[name].Record;
            _services[name].EndRise(outcomes.GetValueOrDefault(name), now);
            _rising.Remove(name);
            _due.Add(name);
            Publish(name, before);
        }
        return ended.FindAll(name => outcomes.GetValueOrDefault(name)?.Plan?.Wanted != _services[name].Count);
    }

    /// <summary>The records that group info has yet to take.</summary>
    public IEnumerable<InfoWrite> Writes =>
        _unstored.Select(name => new InfoWrite(IntentKeys.Counts + name, _services[name].Record.ToByteArray()));

    /// <summary>The keys of the records that no service needs. One that can't be read now may.</summary>
    public static IEnumerable<string> FindUnused(Catalog catalog) =>
        catalog
            .Intent.Counts.Keys.Where(name =>
                catalog.Services.GetValueOrDefault(name) is null or { Effective.Statement.FollowsLoad: false }
            )
            .Select(name => IntentKeys.Counts + name);

    private LoadFacts FactsOf(string name, ServiceOutcome? outcome, Situation situation)
    {
        var versions = situation.Catalog.Services[name];
        var serving = (outcome?.ServingIndexes ?? 0) - situation.Health[name].Crashing.Count;
        return new(versions.Effective!.Statement, _book[name], Math.Max(0, serving))
        {
            Unplaced = outcome?.Plan?.Unplaced ?? 0,
            IsHeld = situation.Restraint != Restraint.None,
            IsRollingOut = versions.Record is null or { IsUnderWay: true },
        };
    }

    private void Add(string name, Catalog catalog)
    {
        _due.Add(name);
        if (_services.ContainsKey(name))
            return;
        var stored = catalog.Intent.Counts.GetValueOrDefault(name) is { Version: Version } known ? known : null;
        var least = Scaler.LeastOf(catalog.Services[name].Effective!.Statement);
        _services[name] = new(stored ?? new() { Version = Version, Count = least });
        _unstored.Add(name);
    }

    private void Remove(string name)
    {
        _services.Remove(name);
        _due.Remove(name);
        _rising.Remove(name);
        _unstored.Remove(name);
        Counts = Counts.Remove(name);
        Statuses = Statuses.Remove(name);
    }

    // Returns whether anything is new.
    private bool Publish(string name, CountRecord before)
    {
        var service = _services[name];
        var hasNewRecord = !ReferenceEquals(before, service.Record);
        if (!hasNewRecord && Counts.GetValueOrDefault(name)?.Count == service.Count)
            return false;
        if (hasNewRecord)
            _unstored.Add(name);
        if (service.IsRising)
            _rising.Add(name);
        var node = service.Record.NodeId;
        Counts = Counts.SetItem(name, new(service.Count, node.IsEmpty ? null : NodeId.Read(node.Span)));
        return true;
    }
}
