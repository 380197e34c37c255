using Crux.Intent;
using Crux.Protos.Apps;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Envoys;

/// <summary>What proctor asks and tells an envoy about one application. Approvals are not stored, so a new proctor asks again.</summary>
public sealed class EnvoyDialogue
{
    public const uint Version = 1;

    /// <summary>A larger answer is refused, and the envoy hears of no further instances, so that the record fits into one value.</summary>
    private const int MaxAnswerBytes = 64 << 10,
        MaxServing = 500;
    private const int MaxReasonLength = 300;

    public static readonly TimeSpan RepeatPeriod = TimeSpan.FromSeconds(1);

    /// <summary>A change that has not begun by then is proposed again.</summary>
    private static readonly TimeSpan ApprovalLife = TimeSpan.FromSeconds(15);

    /// <summary>When no change has been let through for this long, <c>crux status</c> warns.</summary>
    public static readonly TimeSpan WarnAfter = TimeSpan.FromMinutes(2);

    private Instant? _awaitedSince;
    private List<EnvoyChange> _approved = [];
    private EnvoyRecord? _unstored;
    private EnvoyRecord _record = new();
    private Instant _approvedUntil,
        _askAt,
        _tellAt;
    private string _reason = "",
        _digest = "",
        _askedDigest = "";

    public EnvoyGate Gate { get; private set; } = null!;

    /// <summary>The record to store; null if group info has it.</summary>
    public EnvoyRecord? Change { get; private set; }

    public bool WillRepeat(Instant now) => now < _tellAt;

    /// <param name="silence">Why the envoy gives no answer; null if it does.</param>
    public EnvoyGate Open(ServiceFacts facts, string? silence, Instant now)
    {
        var stored = facts.Intent.Envoys.GetValueOrDefault(facts.Service.Name) ?? new EnvoyRecord { Version = Version };
        var wanted = facts.Plan.Service.On is null
            ? Enumerable.Range(0, facts.Plan.Wanted)
            : facts.Instances.Select(it => it.Assignment.Index);
        var served = stored
            .Indexes.Union(facts.Instances.Where(it => it.IsServing).Select(it => it.Assignment.Index))
            .Intersect(wanted)
            .ToHashSet();
        (_record, _digest) = ((_unstored ?? stored).Clone(), facts.Service.Digest);
        _record.Indexes.Clear();
        _record.Indexes.AddRange(served.Order());
        Change = _record.Equals(stored) || stored.Version != Version ? null : _record;
        _unstored = Change is null ? null : _unstored;
        if (now >= _approvedUntil || _digest != _askedDigest)
            _approved = [];
        var why =
            silence is not null ? $", which {silence}. Repeat the command with --force to go on without it"
            : _reason.Length > 0 ? $": {_reason}"
            : "";
        return Gate = new EnvoyGate(
            facts,
            _unstored is null ? _approved : [],
            served,
            silence is not null,
            $"its envoy {facts.Plan.Service.Program.Envoy}{why}"
        )
        {
            IsOverdue = now >= _awaitedSince + WarnAfter,
        };
    }

    /// <summary>Call it after each step. Returns the event to send; null if there is none, or <paramref name="maySend"/> is false.</summary>
    public EnvoyEvent? Next(bool maySend, Instant now)
    {
        var facts = Gate.Facts;
        _awaitedSince = Gate is { IsAwaited: true, HasPermitted: false } ? _awaitedSince ?? now : null;
        _approved = _approved.FindAll(Gate.Changes.ContainsValue);
        if (!maySend || _unstored is not null || _record.Version != Version)
            return null;
        var next = new EnvoyEvent
        {
            Application = facts.Service.Name,
            Wanted = facts.Plan.Wanted,
            Instances = { facts.Instances.Select(Describe).OrderBy(it => it.Index) },
            State = { _record.State },
            Values = { _record.Values },
        };
        if (now >= _tellAt)
        {
            var stillThere = facts
                .Instances.Where(it => it.IsServing || it.State == InstanceStates.Unknown)
                .Select(it => it.Assignment.Id);
            next.Went = _record.Serving.ExceptBy(stillThere, it => it.Id).FirstOrDefault();
            next.Came =
                next.Went is null && _record.Serving.Count < MaxServing
                    ? next
                        .Instances.Where(it => it.IsServing)
                        .ExceptBy(_record.Serving.Select(it => it.Id), it => it.Id)
                        .FirstOrDefault()
                    : null;
        }
        if ((next.Went ?? next.Came) is not null)
            return next;
        // While a change is beginning, the instances in the event would already be out of date.
        if (!Gate.IsAwaited || Gate.HasPermitted || _approved.Count > 0 || now < _askAt)
            return null;
        next.Changes.AddRange(Gate.Changes.Values);
        _askedDigest = _digest;
        return next;
    }

    public void Take(EnvoyEvent asked, EnvoyAnswer answer, Instant now)
    {
        var problem = FindProblem(answer);
        if (asked.Changes.Count > 0)
        {
            _approved = [.. asked.Changes.Where(change => problem is null && answer.Approved.Contains(change.Index))];
            (_reason, _approvedUntil, _askAt) = (
                string.Concat((problem ?? answer.Reason).Take(MaxReasonLength)),
                now + ApprovalLife,
                _approved.Count > 0 ? now : now + RepeatPeriod
            );
        }
        else if (problem is not null)
        {
            _tellAt = now + RepeatPeriod;
        }
        if (problem is null)
        {
            var serving = _record
                .Serving.Where(it => it.Id != asked.Went?.Id)
                .Append(asked.Came)
                .OfType<EnvoyInstance>();
            _unstored = new EnvoyRecord
            {
                Version = Version,
                State = { answer.State },
                Values = { answer.Values },
                Serving = { serving },
            };
        }
    }

    private string? FindProblem(EnvoyAnswer answer) =>
        answer.Failed ? $"it failed: {answer.Reason}"
        : answer.CalculateSize() > MaxAnswerBytes ? $"its answer is larger than {MaxAnswerBytes >> 10} KiB"
        : answer
            .Values.Except(_record.Values)
            .Select(value => value.Key)
            .Except(Gate.Facts.Plan.Service.Program.EnvoyKeys)
            .FirstOrDefault()
            is { } key
            ? $"it sets '{key}', so the statement needs 'sets {key}' after the envoy's name"
        : null;

    private EnvoyInstance Describe(PlacedInstance instance)
    {
        var (node, status) = (Gate.Facts.Nodes[instance.Node].Inventory, instance.Report?.Status ?? new());
        return new()
        {
            Id = instance.Assignment.Id,
            Index = instance.Assignment.Index,
            Node = node.Name,
            Address = node.Address,
            Ports = { status.Ports },
            Version = status.Instance,
            IsServing = instance.IsServing,
        };
    }
}
