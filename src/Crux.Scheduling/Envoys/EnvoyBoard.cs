using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Protos.Apps;
using Crux.Scheduling.Services;
using Google.Protobuf;

namespace Crux.Scheduling.Envoys;

/// <summary>The envoys under one proctor. Each has one session, and only that session's answers count: this fences a former process of it. It does no IO.</summary>
public sealed class EnvoyBoard
{
    /// <summary>After the first an envoy is silent. After the second its session ends, so that another process can take over.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(10),
        SessionLimit = TimeSpan.FromSeconds(30);

    private readonly SortedDictionary<string, EnvoySession> _sessions = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, EnvoyDialogue> _dialogues = new(StringComparer.Ordinal);

    /// <summary>How soon proctor must step again even if nothing changes; null if it need not.</summary>
    public TimeSpan? Wait { get; private set; }

    /// <summary>The services that have an envoy.</summary>
    public IEnumerable<string> Services => _dialogues.Keys;

    /// <summary>False if another process of the envoy has the session.</summary>
    public bool TryOpen(EnvoySession session) => _sessions.TryAdd(session.Name, session);

    public void Close(EnvoySession session)
    {
        if (_sessions.GetValueOrDefault(session.Name) == session)
            _sessions.Remove(session.Name);
        session.Asked = null;
        session.Send(null);
    }

    public static void Take(EnvoySession session, EnvoyAnswer answer, Instant now)
    {
        session.Asked?.Dialogue.Take(session.Asked.Value.Event, answer, now);
        session.Asked = null;
    }

    /// <summary>The facts with their gate, if the service has an envoy.</summary>
    public ServiceFacts Gate(ServiceFacts facts, Instant now)
    {
        if (facts.Plan.Service.Program.Envoy is not { } envoy)
            return facts;
        var silence =
            _sessions.GetValueOrDefault(envoy) is not { } session ? "is not connected"
            : now >= session.Asked?.Since + AnswerLimit ? "does not answer"
            : null;
        _dialogues.TryAdd(facts.Service.Name, new EnvoyDialogue());
        return facts with { Envoy = _dialogues[facts.Service.Name].Open(facts, silence, now) };
    }

    /// <summary>After the services were reconciled: sends events, and returns what to store.</summary>
    /// <param name="isStale">Whether something has changed about a service since it was reconciled.</param>
    public List<InfoWrite> Conclude(
        Catalog catalog,
        Func<NodeId, string, bool> runs,
        Func<string, bool> isStale,
        Instant now
    )
    {
        foreach (
            var session in _sessions
                .Values.Where(it => !runs(it.Node, it.Name) || now >= it.Asked?.Since + SessionLimit)
                .ToList()
        )
            Close(session);
        foreach (
            var name in _dialogues
                .Keys.Where(name =>
                    catalog.Services.GetValueOrDefault(name)?.Effective?.Statement.Program.Envoy is null
                )
                .ToList()
        )
            _dialogues.Remove(name);
        foreach (var dialogue in _dialogues.Where(it => !isStale(it.Key)).Select(it => it.Value))
        {
            var session = _sessions.GetValueOrDefault(dialogue.Gate.Facts.Plan.Service.Program.Envoy!);
            if (dialogue.Next(maySend: session is { Asked: null }, now) is not { } next)
                continue;
            session!.Asked = (next, dialogue, now);
            session.Send(next);
        }
        Wait =
            _sessions.Values.Any(it => it.Asked is not null)
            || _dialogues.Values.Any(it => it.Gate.IsAwaited || it.WillRepeat(now))
                ? EnvoyDialogue.RepeatPeriod
                : null;
        var changed = _dialogues.Where(it => it.Value.Change is not null && !isStale(it.Key));
        var unforced = catalog.Intent.Forced.Keys.Where(name => !isStale(name) && !NeedsForce(name));
        return
        [
            .. changed.Select(it => new InfoWrite(IntentKeys.Envoys + it.Key, it.Value.Change.ToByteArray())),
            .. unforced.Select(name => new InfoWrite(IntentKeys.Forced + name, null)),
        ];
    }

    // An envoy's state describes the application's data, so it lasts as long as the volumes do.
    public static IEnumerable<InfoWrite> FindUnused(Catalog catalog) =>
        from it in catalog.Intent.Envoys
        where
            !catalog.Services.ContainsKey(it.Key)
            && it.Value.Version == EnvoyDialogue.Version
            && catalog.Intent.Lists.Values.All(list => list.Problem is null)
        let hasVolumes = catalog.Intent.VolumeIds.ContainsKey(it.Key)
        where !hasVolumes || it.Value.Indexes.Count > 0
        select new InfoWrite(
            IntentKeys.Envoys + it.Key,
            hasVolumes
                ? new EnvoyRecord
                {
                    Version = EnvoyDialogue.Version,
                    State = { it.Value.State },
                    Values = { it.Value.Values },
                }.ToByteArray()
                : null
        );

    private bool NeedsForce(string name) =>
        _dialogues.GetValueOrDefault(name)?.Gate is { } gate
        && (
            gate.Changes.Values.Any(gate.IsForced)
            || gate.Facts.Intent.Rebalance != 0
            || gate.Facts.Versions.Record?.IsUnderWay != false
            || gate.Facts.Plan.Slots.Any(slot =>
                gate.Facts.Newcomer(slot) is null && !gate.Changes.ContainsKey(slot.Index)
            )
        );
}
