using Crux.Protos;
using Crux.Services.Health;
using Crux.Services.Hordes;
using Crux.Services.Trust;
using Grpc.Core;
using Microsoft.Extensions.Hosting;

namespace Crux.Services.Reeve;

/// <summary>The local face of the node.</summary>
internal sealed class ReeveService(
    ReeveDriver driver, HeartbeaterDriver heartbeater, StatementSigner signer, KeyGenerations generations, RuleBoard rules, SelectorShares shares, ILocalNames names, IGroupView view, PeerDoor door,
    TimeProvider time, IHostApplicationLifetime lifetime, IHordeLookup? hordes = null)
    : Protos.Reeve.ReeveBase
{
    public override async Task<EnrollReply> Enroll(EnrollRequest request, ServerCallContext context)
    {
        var horde = CallerHorde.Of(context);
        var self = horde.Length > 0 ? heartbeater.Self with { Group = horde } : heartbeater.Self;
        if (!StatementRules.TryAcknowledge(rules.Current.Set, self.Id, request.Also.Prepend(request.Service), out var acknowledged, out var banned))
            throw RpcFault.Denied($"An operator has revoked the keys of {banned} on this node for good. See 'crux trust rules'; 'crux trust restore' undoes it.");
        if (!StatementRules.TryRead(request, self, generations.Current.Of(request.Also.Prepend(request.Service)), acknowledged, time.GetUtcNow(), out var statement, out var problem))
            throw RpcFault.Invalid(problem);
        foreach (var name in request.Also.Prepend(request.Service))
        {
            if (names.FindProblem(context, name.StartsWith(ILocalNames.ReservedPrefix, StringComparison.Ordinal) ? name : HordeNames.Qualify(horde, name)) is { } foreign)
                throw RpcFault.Denied(foreign);
        }
        var abroad = horde.Length > 0 && hordes is not null ? await hordes.TrySignAbroadAsync(statement, context.CancellationToken) : null;
        if (abroad is null && horde.Length > 0 && hordes is not null && CallerHorde.Find(context)!.IsConfined())
            await hordes.DemandRuleAsync(statement, context.CancellationToken);
        var reply = new EnrollReply { Statement = abroad ?? signer.Sign(statement), Node = EntryShape.ToProto(self) };
        foreach (var name in request.Also.Prepend(request.Service))
            generations.SignedFor.Note(name);
        driver.Reporter.Enrolled(request.Service);
        return reply;
    }

    public override async Task<FindReply> Find(FindRequest request, ServerCallContext context)
    {
        if (!OfferShape.TryRead(request.Selector, out var selector, out var problem))
            throw RpcFault.Invalid(problem);
        var query = Admit(selector, request.Caller, context);
        try
        {
            if (query is not null)
                return await hordes!.FindAsync(query, request.Explain, context.CancellationToken);
            var offering = await driver.FindOfferingAsync(selector, context.CancellationToken);
            return request.Explain ? OfferShape.ToProto(offering.Answer, explain: true) : offering.Reply;
        }
        catch (InvalidOperationException exception)
        {
            throw RpcFault.Exhausted(exception.Message);
        }
    }

    public override async Task Watch(WatchRequest request, IServerStreamWriter<FindReply> responseStream, ServerCallContext context)
    {
        if (!OfferShape.TryRead(request.Selector, out var selector, out var problem))
            throw RpcFault.Invalid(problem);
        var query = Admit(selector, request.Caller, context);
        using var life = new StreamLife(context, lifetime);
        try
        {
            await foreach (var reply in query is null ? driver.WatchAsync(selector, life.Token) : hordes!.WatchAsync(query, life.Token))
                await responseStream.WriteAsync(reply, life.Token);
        }
        catch (OperationCanceledException) when (life.IsOver)
        {
        }
        catch (InvalidOperationException exception) when (!life.IsOver)
        {
            throw RpcFault.Exhausted(exception.Message);
        }
        life.ThrowIfNodeStops();
    }

    public override async Task WatchNodes(WatchNodesRequest request, IServerStreamWriter<WatchNodesReply> responseStream, ServerCallContext context)
    {
        using var life = new StreamLife(context, lifetime);
        var told = default(Fingerprint);
        try
        {
            await foreach (var _ in EitherChange.WatchAsync(view.WatchAsync, rules.WatchAsync, life.Token))
            {
                var (snapshot, inForce) = (view.Current, rules.Current);
                // Statements count while their node is in the view, reachable or not; what else moves there is no news here.
                var reply = new WatchNodesReply { IsPartial = snapshot.IsPartial, BansUnknown = inForce.IsBlind, FlockUuid = snapshot.FlockUuid?.ToString() ?? "" };
                reply.NodeIds.AddRange(snapshot.Members.Select(member => EntryShape.ToProto(member.Id)));
                reply.Bans.AddRange(inForce.Set.Bans.Select(RuleShape.ToProto));
                reply.ShutOutIds.AddRange(snapshot.ShutOut.Select(EntryShape.ToProto));
                var news = Fingerprint.Of(reply);
                if (news == told)
                    continue;
                told = news;
                // Not compared: what else moves in the view is no news here.
                reply.Revision = snapshot.Revision;
                await responseStream.WriteAsync(reply, life.Token);
            }
        }
        catch (OperationCanceledException) when (life.IsOver)
        {
        }
        life.ThrowIfNodeStops();
    }

    public override async Task<MeetReply> Meet(MeetRequest request, ServerCallContext context)
    {
        if (!NetAddress.TryParse(request.Address, out var host))
            throw RpcFault.Invalid($"'{request.Address}' is no address: write 10.0.0.2 or fd00::2.");
        var reply = new MeetReply();
        reply.NodeIds.AddRange((await door.MeetAsync(host, context.CancellationToken)).Select(EntryShape.ToProto));
        return reply;
    }

    public override async Task WatchKeys(WatchKeysRequest request, IServerStreamWriter<WatchKeysReply> responseStream, ServerCallContext context)
    {
        using var life = new StreamLife(context, lifetime);
        try
        {
            await foreach (var book in generations.WatchAsync(life.Token))
            {
                var reply = new WatchKeysReply { Generations = { KeyTurnsService.ToProto("", book.Others) } };
                reply.Generations.AddRange(book.Named.Select(pair => KeyTurnsService.ToProto(pair.Key, pair.Value)));
                await responseStream.WriteAsync(reply, life.Token);
            }
        }
        catch (OperationCanceledException) when (life.IsOver)
        {
        }
        life.ThrowIfNodeStops();
    }

    // Counts the selector against its user. Returns null unless a horde is concerned.
    private HordeQuery? Admit(Crux.Selector selector, string caller, ServerCallContext context)
    {
        var query = hordes is not null && new HordeQuery(view.Current.Group, CallerHorde.Of(context), selector, caller) is { ConcernsHorde: true } asked ? asked : null;
        foreach (var followed in query?.Candidates ?? [selector])
            shares.Take(context, followed);
        return query;
    }
}
