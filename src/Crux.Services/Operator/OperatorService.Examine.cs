using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Keys;
using Crux.Protos;
using Grpc.Core;

namespace Crux.Services.Operator;

/// <content><c>crux doctor</c>: who is asked, and in what order the findings are told. What each sign means is for <see cref="Doctor"/> and its neighbours to say.</content>
internal sealed partial class OperatorService
{
    // The probe after it may take three seconds, and crux waits five.
    private static readonly TimeSpan MeetingLimit = TimeSpan.FromSeconds(1.5);

    public override Task<ExamineReply> Examine(ExamineRequest request, ServerCallContext context) =>
        request.Address.Length == 0 ? ExamineSelfAsync(context) : ExamineAddressAsync(request.Address, context);

    private async Task<ExamineReply> ExamineSelfAsync(ServerCallContext context)
    {
        var view = group.Current;
        var (standing, held, isMember, unserving) = await ReadSignsAsync(view, context);
        var (received, ofLate) = ((long)traffic.Read().DatagramsReceived, recentTraffic.Read());
        // Side by side: one after the other they may take longer than crux waits.
        var lines = isMember ? orders.TestLinesAsync(null, context.CancellationToken) : Task.FromResult<IReadOnlyList<LineReport>>([]);
        var paths = isMember && calls is not null ? calls.TestSomeAsync(view, context.CancellationToken) : Task.FromResult<IEnumerable<Finding?>>([]);
        var ofSystems = isMember && systems is not null ? systems.ExamineAsync(context.CancellationToken) : Task.FromResult<IEnumerable<Finding>>([]);
        var ofOthers = isMember ? FlockInquiry.RunAsync(standing, view, orders, systems, context) : Task.FromResult<IEnumerable<Finding>>([]);
        var slow = await AtDesk(Task.WhenAll(WhyUnservedAsync(unserving, view.Size, context), isMember ? heldUp.FindAsync(held, view, context.CancellationToken) : Task.FromResult<Finding?>(null)));
        var ofLines = isMember ? LossyLines.OfSelf(await AtDesk(lines), standing, view).ToList() : [];
        return Tell(
        [
            // First, for much else follows from them.
            .. chronicle.Shared.Find().Select(shared => shared.Finding),
            AddressTranslation.OfAnybody(standing, view, at => WasMember(at, view)),
            .. ofLines.Where(finding => finding.IsTrouble),
            .. await paths,
            .. slow,
            .. LackingRules.Of(rules.Current),
            Doctor.OfUnturnedKeys(generations.NotKept),
            .. Doctor.OfSelf(view, standing, held, node, LastToLeave(view), received),
            .. Namesakes.Find(view).Take(Namesakes.MaxReported).Select(Namesakes.Describe),
            standing.NotSent?.Finding,
            Slowness.Of(standing),
            Slowness.OfQueue(ofLate),
            StrayDatagrams.OfAnybody(ofLate, standing, view),
            .. ofLines.Where(finding => !finding.IsTrouble),
            .. await ofSystems,
            .. await ofOthers,
        ]);
    }

    private async Task<ExamineReply> ExamineAddressAsync(string about, ServerCallContext context)
    {
        // Looked at before: who is asked may join for it, and why it had not joined is the question.
        var view = group.Current;
        var address = await FindAddressAsync(about, view, context);
        // A member without a name here would be taken for a stranger. Its key comes from others.
        if (view.IsPartial && door is not null)
        {
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
            patience.CancelAfter(MeetingLimit);
            await door.MeetAsync(address, patience.Token);
            view = group.Current;
        }
        var path = calls is not null && address != node.Address && view.Members.FirstOrDefault(member => member.Address == address) is { Status: MemberStatus.Alive } alive
            ? calls.TestAsync(alive, context.CancellationToken)
            : Task.FromResult<Finding?>(null);
        var (probe, line) = address == node.Address ? (new(ProbeOutcome.Answer, ProbeOutcome.Answer, null), null) : await AtDesk(AskThereAsync(address, context.CancellationToken));
        // Looked at after the asking: what the other side answered to the flock's own socket is counted by then.
        var (standing, held, isMember, unserving) = await ReadSignsAsync(view, context);
        var translated = AddressTranslation.Of(address, probe, standing, view, at => WasMember(at, view));
        var finding = unserving?.Address == address && unserving.Id != node.Id
            ? TcpPath.OrInLine(TcpPath.OfSteward(unserving, probe), view.Size, chronicle.LeaderFor)
            : Doctor.OfAddress(
                address, probe, view, standing, held, node, chronicle.LastHeardOf, chronicle.Missing(view, gone => gone.Address == address), translated, (long)traffic.Read().DatagramsReceived);
        finding = Exclusion.Amend(finding, standing, held, node);
        if (finding.Code is "member" or "no-steward" && probe.Tcp == ProbeOutcome.Answer && await path is { } blocked)
            finding = blocked;
        // Why nothing at all comes back, that finding knows better.
        var ofLine = isMember && line is not null && (line.Answered > 0 || !finding.IsTrouble) ? LossyLines.OfMember(line, view) : null;
        var ofSystems = view.Members.Where(member => member.Address == address).SelectMany(member => systems?.ExaminePeer(member.Id) ?? []);
        var reply = Tell(
        [
            .. chronicle.Shared.Find().Where(shared => shared.Address == address).Select(shared => shared.Finding),
            .. ofLine is { IsTrouble: true } ? [ofLine, finding] : (Finding?[])[finding, ofLine],
            address == node.Address ? Slowness.Of(standing) : null,
            .. ofSystems,
        ]);
        (reply.Udp, reply.Tcp) = (StandingShape.Word(probe.Udp), StandingShape.Word(probe.Tcp));
        return reply;
    }

    private async Task<NetAddress> FindAddressAsync(string about, GroupSnapshot view, ServerCallContext context)
    {
        if (Namesakes.Find(view).Find(members => members[0].Name == about) is { } namesakes)
            throw Invalid($"The name '{about}' is ambiguous. Give an address: {string.Join(" or ", namesakes.Select(member => member.Address))}.");
        if (await FindByNameAsync(about, view, context) is not { } address && !NetAddress.TryParse(about, out address))
            throw Invalid($"'{about}' is neither an address nor a name that this node {(view.IsPartial ? "has fetched" : "remembers")}: write 10.0.0.2 or 10.0.0.2:{node.Address.Port}.");
        if (address.IsV4 != node.Address.IsV4)
            throw Invalid($"'{about}' is an {address.FamilyName} address, but this node uses {node.Address.FamilyName}: a flock can't mix the two. Give fulcrum there an --address like this node's {node.Address.ToIPAddress()}.");
        return address.Port == 0 ? address.WithPort(node.Address.Port) : address;
    }

    // Who only asks to be let in comes last: it may call itself anything, also like an address.
    private async Task<NetAddress?> FindByNameAsync(string name, GroupSnapshot view, ServerCallContext context) =>
        (view.Members.FirstOrDefault(member => member.Name == name) ?? chronicle.Missing(view, member => member.Name == name))?.Address
        ?? (NetAddress.TryParse(name, out _) ? null : (await KeysAsync(context)).Pending.Where(asker => asker.Name == name).MaxBy(asker => asker.AskedAt)?.Address);

    private async Task<(ProbeResult Probe, LineReport? Line)> AskThereAsync(NetAddress address, CancellationToken cancellationToken)
    {
        var (probe, lines) = (orders.ProbeAsync(address, cancellationToken), orders.TestLinesAsync(address, cancellationToken));
        await Task.WhenAll(probe, lines);
        return (await probe, (await lines).SingleOrDefault());
    }

    private async Task<(FlockStanding Standing, KeyReport Held, bool IsMember, Member? Unserving)> ReadSignsAsync(GroupSnapshot view, ServerCallContext context)
    {
        var standing = await AtDesk(orders.LookAsync(context.CancellationToken));
        var held = await KeysAsync(context);
        // What a node that is outside has of the leader, and of its count of holders, is from before.
        var isMember = Exclusion.Why(standing, held, node) is null;
        return (standing, held, isMember, isMember ? TcpPath.LeaderOutOfReach(view, registry.Steward, chronicle.LeaderFor) : null);
    }

    private async Task<Finding?> WhyUnservedAsync(Member? leader, int members, ServerCallContext context)
    {
        if (leader is null)
            return null;
        var finding = leader.Id == node.Id ? TcpPath.OfOwnSteward(leader) : TcpPath.OfSteward(leader, await orders.ProbeAsync(leader.Address, context.CancellationToken));
        return TcpPath.OrInLine(finding, members, chronicle.LeaderFor);
    }

    private bool WasMember(NetAddress at, GroupSnapshot view) => chronicle.Missing(view, gone => gone.Address == at) is not null;

    private static ExamineReply Tell(IEnumerable<Finding?> findings) => new() { Findings = { findings.OfType<Finding>().Select(StandingShape.Of) } };
}
