using Crux.Contracts;
using Crux.Machines.Flock.Authority;
using Crux.Protos;
using Crux.Services.Reeve;
using Crux.Services.Trust;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Crux.Services.Operator;

/// <summary>Answers the <c>crux</c> command. It reads what others keep, and changes nothing but log levels.</summary>
internal sealed partial class OperatorService(
    NodeFacts node,
    IGroupView group,
    GroupChronicle chronicle,
    IBootReport boot,
    ITrafficReport traffic,
    RecentTraffic recentTraffic,
    IRegistryReport registry,
    OperatorEvents events,
    LogLevelOverrides logLevels,
    IOrderDesk orders,
    OrderTurns turns,
    OrderReach reach,
    RuleBoard rules,
    HeldUpKeys heldUp,
    IKeyDesk keys,
    KeyGenerations generations,
    PeerDoor? door = null,
    IStatusWarnings? systems = null,
    CallProbe? calls = null) : Protos.Operator.OperatorBase
{
    private const int SecretBytes = 32;

    /// <summary>Only the last evicted are named.</summary>
    private const int MaxKeptOut = 8;

    public override async Task<GetStatusReply> GetStatus(GetStatusRequest request, ServerCallContext context)
    {
        var standing = await LookAsync(context);
        var held = await KeysAsync(context);
        var outside = Exclusion.Why(standing, held, node);
        // From outside the flock's leader is not seen: whom this node follows is a memory, or itself.
        var view = outside is null ? group.Current : group.Current with { Leader = null, Grade = LeaderGrade.None };
        var steps = boot.Steps;
        var leader = view.Leader is { } id ? view.Find(id) : null;
        var unreachable = view.Members.Where(member => member.Status == MemberStatus.Unreachable).Select(member => member.Name).ToList();
        var reply = new GetStatusReply
        {
            Node = new NodeInfo
            {
                NodeId = ByteString.CopyFrom(node.Id.ToArray()),
                Name = view.Find(node.Id)?.Name ?? node.Name,
                Address = node.Address.ToString(),
                Rack = node.Rack,
                FlockId = node.FlockId,
                Group = node.Group,
            },
            FlockId = node.FlockId,
            Version = node.Version,
            Uptime = Duration.FromTimeSpan(chronicle.Uptime),
            MembersAlive = (uint)(view.Size - unreachable.Count - view.UnnamedUnreachable),
            MembersUnreachable = (uint)(unreachable.Count + view.UnnamedUnreachable),
            Settled = view.IsSettled,
            LeaderId = view.Leader is { } leaderId ? ByteString.CopyFrom(leaderId.ToArray()) : ByteString.Empty,
            LeaderName = leader?.Name ?? view.Leader?.Brief ?? "",
            Token = new Token { Lineage = view.Token.Lineage, Term = view.Token.Term, Sequence = view.Token.Sequence },
            LeaderFor = Duration.FromTimeSpan(view.Leader is null ? TimeSpan.Zero : chronicle.LeaderFor),
            Steward = registry.Steward,
            LocalServices = (uint)registry.LocalServices,
            KnownServices = (uint)registry.KnownServices,
            Booted = steps.Count > 0 && steps.All(step => step.State is BootState.Done or BootState.Idle),
            Traffic = traffic.Read(),
            KeyGeneration = held.Generation,
            KeyEpoch = (ulong)held.Epoch,
            KeyAge = Duration.FromTimeSpan(held.Age),
            KeyNext = outside is null ? held.Next : 0,
            Outside = outside is not null,
            Unelected = outside is null && VoterShortage.Of(standing) is { } shortage ? $"{shortage.What} {shortage.Remedy}" : "",
        };
        StandingShape.Fill(reply, standing, view, address => Doctor.WhoWasShutOut(address, view, held, chronicle.LastHeardOf));
        // Who is outside lacks leader, steward and members for that reason, and is told of it alone.
        reply.Warnings.Add(outside is null ? OperatorWarnings.OfFlock(reply, node.Name, steps, unreachable, LastToLeave(view)) : [outside]);
        if (outside is null && VoterShortage.OfDeadVoters(standing) is { } dead)
            reply.Warnings.Add($"{dead.What} {dead.Remedy}");
        if (outside is null)
            reply.Warnings.Add(standing.KeptOut.TakeLast(MaxKeptOut).Select(it => $"{it.Text} See 'crux doctor {it.Name}'."));
        reply.Warnings.Add(view.Members.Select(ProtocolVersion.FindRefusal).OfType<string>().Take(1));
        var namesakes = Namesakes.Find(view);
        reply.AmbiguousNames.Add(namesakes.DistinctBy(members => members[0].Name).ToDictionary(members => members[0].Name, Namesakes.Refusal));
        reply.Warnings.Add(namesakes.Take(Namesakes.MaxReported).Select(Namesakes.Describe).Select(it => $"{it.What} {it.Remedy}"));
        var ofLate = recentTraffic.Read();
        if (outside is null && StrayDatagrams.Warning(reply, ofLate, standing, view) is { } stray)
            reply.Warnings.Add(stray);
        reply.Warnings.Add(OperatorWarnings.OfNode(ofLate, steps, logLevels.List().Count));
        reply.Warnings.Add(StandingShape.Warnings(standing, view));
        reply.Warnings.Add(outside is null ? LossyLines.OfBeats(standing, view).Select(sign => $"{sign} See 'crux doctor'.") : []);
        reply.Warnings.Add(LackingRules.Of(rules.Current).Select(lack => $"{lack.What} See 'crux doctor'."));
        if (generations.NotKept is { } unturned)
            reply.Warnings.Add($"{unturned} See 'crux doctor'.");
        reply.Warnings.Add(chronicle.Shared.Find().TakeLast(1).Select(shared => $"{shared.Finding.What} See 'crux doctor'."));
        reply.Warnings.Add(systems?.Warnings ?? []);
        if (request.AskOthers && outside is null)
            reply.Warnings.Add((await FlockInquiry.RunAsync(standing, view, orders, systems, context)).Select(it => $"{it.What} {it.Remedy}"));
        return reply;
    }

    public override async Task<ListMembersReply> ListMembers(ListMembersRequest request, ServerCallContext context)
    {
        var attributes = request.Attributes ? await AtDesk(orders.GatherAttributesAsync(context.CancellationToken)) : [];
        var byAddress = attributes.ToDictionary(it => it.Address);
        if (group.Current.IsPartial)
            await AtDesk(orders.MeetEverybodyAsync(context.CancellationToken));
        var outside = Exclusion.Why(await LookAsync(context), await KeysAsync(context), node);
        var view = group.Current;
        var reply = new ListMembersReply
        {
            Settled = view.IsSettled,
            Revision = view.Revision,
            Unnamed = (uint)(view.Size - view.Members.Length),
            UnnamedUnreachable = (uint)view.UnnamedUnreachable,
            Outside = outside ?? "",
        };
        foreach (var member in view.Members)
        {
            var shown = new MemberInfo
            {
                NodeId = ByteString.CopyFrom(member.Id.ToArray()),
                Name = member.Name,
                Address = member.Address.ToString(),
                Incarnation = member.Incarnation,
                Unreachable = member.Status == MemberStatus.Unreachable,
                Leader = outside is null && member.Id == view.Leader,
                Self = member.Id == view.Self,
                Rack = member.Rack,
                Version = member.Version,
                InViewFor = Duration.FromTimeSpan(chronicle.InViewFor(member.Id)),
            };
            if (byAddress.TryGetValue(member.Address, out var said))
                shown.Attributes.Add(said.Values.ToDictionary());
            reply.Members.Add(shown);
        }
        return reply;
    }

    public override async Task<SetAttributesReply> SetAttributes(SetAttributesRequest request, ServerCallContext context)
    {
        var changes = request.Set.OrderBy(entry => entry.Key, StringComparer.Ordinal).Select(entry => new KeyValuePair<string, string?>(entry.Key, entry.Value))
            .Concat(request.Unset.Select(key => new KeyValuePair<string, string?>(key, null)));
        if (await AtDesk(orders.SetAttributesAsync([.. changes], context.CancellationToken)) is { } problem)
            throw Invalid(problem);
        if (await AtDesk(orders.FindUnwrittenAsync(context.CancellationToken)) is { } unwritten)
            throw RpcFault.WrongPlace($"The change is in effect and is being sent to the other members, but a restart would undo it: {unwritten} This node keeps retrying; run the command again to see whether it was saved.");
        return new SetAttributesReply { Attributes = { (await AtDesk(orders.LookAsync(context.CancellationToken))).Attributes.ToDictionary() } };
    }

    public override Task<ListServicesReply> ListServices(ListServicesRequest request, ServerCallContext context) =>
        registry.ListAsync(context.CancellationToken);

    public override Task<GetBootReply> GetBoot(GetBootRequest request, ServerCallContext context) =>
        Task.FromResult(new GetBootReply { Steps = { boot.Steps } });

    public override async Task WatchEvents(WatchEventsRequest request, IServerStreamWriter<Event> responseStream, ServerCallContext context)
    {
        var happening = events.WatchAsync(context.CancellationToken);
        // Headers first: the watcher knows that it misses nothing from here on.
        await context.WriteResponseHeadersAsync([]);
        try
        {
            await foreach (var happened in happening)
                await responseStream.WriteAsync(happened, context.CancellationToken);
        }
        catch (OperationCanceledException) when (context.CancellationToken.IsCancellationRequested)
        {
            // The watcher has gone.
        }
    }

    public override Task<ListLogLevelsReply> SetLogLevel(SetLogLevelRequest request, ServerCallContext context)
    {
        // Numbers parse as enum members too; only names are levels.
        if (!System.Enum.TryParse<LogLevel>(request.Level, ignoreCase: true, out var level) || !System.Enum.GetNames<LogLevel>().Contains(level.ToString()) || char.IsAsciiDigit(request.Level[0]))
            throw Invalid($"'{request.Level}' is no log level: use Trace, Debug, Information, Warning, Error, Critical or None.");
        if (request.Category.Length > 0 && !NameRules.Holds(request.Category))
            throw Invalid($"'{request.Category}' is no log category: use a dotted name such as Crux.Flock.");
        var expiresIn = request.ExpiresIn?.ToTimeSpan() ?? TimeSpan.Zero;
        if (expiresIn < LogLevelOverrides.Shortest || expiresIn > LogLevelOverrides.Longest)
            throw Invalid("A log level is set for 1 s to 24 h: add 'for 10m'.");
        try
        {
            logLevels.Set(request.Category, level, expiresIn);
        }
        catch (InvalidOperationException full)
        {
            throw new RpcException(new Grpc.Core.Status(StatusCode.ResourceExhausted, full.Message));
        }
        events.Publish("log", $"Log level of {(request.Category.Length > 0 ? request.Category : "everything")} is {level} for {expiresIn:c}.");
        return ListLogLevels(new ListLogLevelsRequest(), context);
    }

    public override Task<ListLogLevelsReply> ListLogLevels(ListLogLevelsRequest request, ServerCallContext context)
    {
        var reply = new ListLogLevelsReply();
        reply.Overrides.Add(logLevels.List().Select(it => new LogLevelOverride
        {
            Category = it.Category,
            Level = it.Level.ToString(),
            ExpiresIn = Duration.FromTimeSpan(it.ExpiresIn),
        }));
        reply.Warnings.Add(logLevels.List().Select(it => logLevels.Doubt(it.Category)).OfType<string>());
        return Task.FromResult(reply);
    }

    public override async Task<GetAuthorityReply> GetAuthority(GetAuthorityRequest request, ServerCallContext context)
    {
        var authority = await AtDesk(orders.GetAuthorityAsync(context.CancellationToken));
        var standing = await AtDesk(orders.LookAsync(context.CancellationToken));
        var oldest = group.Current.Members
            .Where(member => member.Status == MemberStatus.Alive && ProtocolVersion.Of(member.Version) < ProtocolVersion.Current)
            .MinBy(member => ProtocolVersion.Of(member.Version));
        return new GetAuthorityReply
        {
            Protocol = ProtocolVersion.Of(oldest?.Version ?? "") ?? ProtocolVersion.Current,
            OldestNode = oldest?.Name ?? "",
            Bloc = authority.Bloc,
            Flock = authority.Flock,
            Lineage = authority.Lineage == 0 ? ByteString.Empty : ByteString.CopyFrom(Convert.FromHexString(authority.Lineage.ToString())),
            HighestSequence = authority.HighestSequence,
            OperatorKey = ByteString.CopyFrom(authority.OperatorKey.Span),
            Roster = ByteString.CopyFrom(authority.Roster.ToPayload()),
            Orders = { authority.Orders.Select(order => ByteString.CopyFrom(order.Raw.Span)) },
            RosterSequence = standing.RosterSequence,
            // A set may have come from another node before its order, or have outlived it in a power cut.
            RulesSequence = Math.Max(standing.RulesSequence, rules.Current.Source?.Order.Sequence ?? 0),
            CutOff = standing.Evicted is not null || standing.LacksMajority,
        };
    }

    public override async Task<PlaceOrderReply> PlaceOrder(PlaceOrderRequest request, ServerCallContext context)
    {
        if (request.Order.Length > OperatorOrder.MaxBytes)
            throw Invalid($"An order has at most {OperatorOrder.MaxBytes} bytes; this one has {request.Order.Length}.");
        // What can't be read the flock refuses, and says why.
        var order = OperatorOrder.TryRead(request.Order.Span, out var read) ? read : null;
        var unheard = await AtDesk(reach.JudgeAsync(order?.Kind ?? OrderKind.None, context.CancellationToken));
        if (await AtDesk(turns.PlaceAsync(request.Order.Memory, request.HasRosterBefore ? request.RosterBefore.Memory : default(ReadOnlyMemory<byte>?), context.CancellationToken)) is { } problem)
            throw RpcFault.WrongPlace(problem);
        if (order is not null)
            events.Publish("order", $"The operator gave order {order.Kind}, number {order.Sequence}.");
        return new PlaceOrderReply { Unheard = unheard, Unwritten = await AtDesk(orders.FindUnwrittenAsync(context.CancellationToken)) ?? "" };
    }

    public override async Task<GetSealingReply> GetSealing(GetSealingRequest request, ServerCallContext context) =>
        StandingShape.Sealing(await AtDesk(orders.LookAsync(context.CancellationToken)), group.Current);

    public override async Task<PlanRefoundingReply> PlanRefounding(PlanRefoundingRequest request, ServerCallContext context)
    {
        var standing = await AtDesk(orders.LookAsync(context.CancellationToken));
        var (terms, problem) = await AtDesk(orders.PlanRefoundingAsync(context.CancellationToken));
        if (terms is null)
            throw RpcFault.WrongPlace(problem!);
        return new PlanRefoundingReply { Payload = ByteString.CopyFrom(terms.ToPayload()), Former = { StandingShape.Voters(standing) } };
    }

    private Member? LastToLeave(GroupSnapshot view) => view.Members.Length == 1 ? chronicle.Missing(view, _ => true) : null;

    // A status that lacks a detail is worth more at 3 a.m. than none.
    private async Task<FlockStanding> LookAsync(ServerCallContext context)
    {
        try
        {
            return await orders.LookAsync(context.CancellationToken);
        }
        catch (InvalidOperationException)
        {
            return FlockStanding.None;
        }
    }

    private async Task<Machines.Flock.Keys.KeyReport> KeysAsync(ServerCallContext context)
    {
        try
        {
            return await keys.ReadAsync(context.CancellationToken);
        }
        catch (InvalidOperationException)
        {
            return new();
        }
    }

    public override async Task<GetKeysReply> GetKeys(GetKeysRequest request, ServerCallContext context) =>
        KeyShape.Of(await AtDesk(keys.ReadAsync(context.CancellationToken)), node, chronicle);

    public override async Task<OfferSecretReply> OfferSecret(OfferSecretRequest request, ServerCallContext context)
    {
        if (request.Secret.Length != SecretBytes)
            throw Invalid($"A flock's secret has {SecretBytes} bytes; this one has {request.Secret.Length}.");
        var offer = await AtDesk(keys.OfferSecretAsync(request.Secret.Memory, context.CancellationToken))
            ?? throw RpcFault.WrongPlace("This node has no flock keys yet: the first elected leader creates them and sends them to the members. See 'crux key show'.");
        return new OfferSecretReply { Payload = ByteString.CopyFrom(offer.Payload.Span), SecretTag = offer.Tag };
    }

    private static async Task<T> AtDesk<T>(Task<T> answer)
    {
        try
        {
            return await answer;
        }
        catch (InvalidOperationException problem)
        {
            throw new RpcException(new Grpc.Core.Status(StatusCode.Unavailable, problem.Message));
        }
    }

    private static RpcException Invalid(string problem) => new(new Grpc.Core.Status(StatusCode.InvalidArgument, problem));
}
