using Crux.Protos;
using Crux.Services.Hordes;
using Crux.Services.Operator;
using Grpc.Core;
using Microsoft.Extensions.Hosting;

namespace Crux.Services.Trust;

/// <summary>Tells local processes who may call them, and hears from them who did.</summary>
internal sealed class RulesService(RuleBoard board, CallLog log, IGroupView view, ILocalNames names, OperatorEvents events, IHostApplicationLifetime lifetime) : Protos.Rules.RulesBase
{
    /// <summary>Kinds of calls in one report; a process sends more in its next.</summary>
    public const int MaxReported = 1_024;

    public override async Task Watch(WatchRulesRequest request, IServerStreamWriter<WatchRulesReply> responseStream, ServerCallContext context)
    {
        if (request.Targets.Count is 0 or > RuleShape.MaxTargets)
            throw RpcFault.Invalid($"Name the services that you serve: from 1 to {RuleShape.MaxTargets}.");
        var targets = new List<(string Group, InstanceName Instance)>();
        var horde = CallerHorde.Of(context);
        foreach (var target in request.Targets)
        {
            if (!RuleShape.TryRead(target, view.Current.Group, out var instance, out var group, out var problem))
                throw RpcFault.Invalid(problem);
            // What it expects is proposed to the operator as a rule: only whoever may be that service speaks for it.
            if (names.FindProblem(context, HordeNames.Qualify(horde, instance.ToString())) is { } foreign)
                throw RpcFault.Denied(foreign);
            group = horde.Length > 0 ? horde : group;
            targets.Add((group, instance));
            if (target.Expects.Count > 0)
                log.Expect(new(group, instance.ToString()), [.. target.Expects]);
        }
        using var life = new StreamLife(context, lifetime);
        var told = default(Fingerprint);
        try
        {
            await foreach (var rules in board.WatchAsync(life.Token))
            {
                // A service that was told rules before the node joined must not apply those to the new flock.
                if (rules.IsBlind && !(rules.IsArriving && told != default))
                    continue;
                var concerning = RuleShape.ToProto(rules.Set, targets, horde.Length > 0 ? rules.PeersOf(horde) : null)
                    ?? throw RpcFault.Exhausted($"The rules about these {targets.Count} services are more than one answer may be: serve them in several processes, or have fewer rules about '*'.");
                var reply = new WatchRulesReply { Group = horde.Length > 0 ? horde : view.Current.Group, Targets = { concerning } };
                reply.FlockUuid = rules.FlockUuid?.ToString() ?? "";
                if (rules.IsArriving)
                    Withdraw(reply);
                // A change elsewhere is no news here, and its number alone is not worth a message.
                var news = Fingerprint.Of(reply);
                if (news == told)
                    continue;
                told = news;
                reply.Revision = rules.Set.Revision;
                await responseStream.WriteAsync(reply, life.Token);
            }
        }
        catch (OperationCanceledException) when (life.IsOver)
        {
        }
        life.ThrowIfNodeStops();
    }

    // A library that does not know 'pending' refuses all calls by these.
    private static void Withdraw(WatchRulesReply reply)
    {
        reply.Pending = true;
        foreach (var target in reply.Targets)
        {
            target.Mode = RuleMode.Strict;
            target.Rules.Clear();
        }
    }

    public override Task<ReportCallsReply> Report(ReportCallsRequest request, ServerCallContext context)
    {
        if (Math.Max(request.Calls.Count, request.Allowed.Count) > MaxReported)
            throw RpcFault.Exhausted($"A report has at most {MaxReported} kinds of calls.");
        var mine = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (call, table) in request.Calls.Select(call => (call, log)).Concat(request.Allowed.Select(call => (call, log.Allowed))))
        {
            if (!RuleShape.TryRead(call, out var caller, out var target))
                throw RpcFault.Invalid("A call needs a caller and a target.");
            // Once for each service: the answer may have to be read from /proc.
            if (mine.Add(target.Name) && names.FindProblem(context, CallerHorde.Qualify(context, target.Name)) is { } foreign)
                throw RpcFault.Denied(foreign);
            if (CallerHorde.Of(context) is { Length: > 0 } horde)
                target = target with { Group = horde };
            var path = RuleShape.PathOf(call);
            var isNew = table.Add(caller, target, path, call.Denied, call.Passed, call.Count);
            if (isNew && !call.Passed)
                events.Publish("alarm", $"{caller} may not call {target} with {path}: {(call.Denied ? "a rule denies it" : "no rule allows it")}. See 'crux trust why {caller} {target} {path.TrimStart('/')}'.");
        }
        return Task.FromResult(new ReportCallsReply());
    }
}
