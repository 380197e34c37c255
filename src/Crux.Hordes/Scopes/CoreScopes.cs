using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Plumbing;
using Crux.Protos;
using Crux.Services.Hordes;

namespace Crux.Hordes.Scopes;

/// <summary>The scopes of the node's own services and of <c>crux horde</c>.</summary>
internal static class CoreScopes
{
    public static void AddTo(ScopeTable table)
    {
        // Every command may need these three, to pin nodes and to check signatures.
        table.Add<GetAuthorityRequest, GetAuthorityReply>(
            Operator.Descriptor,
            "GetAuthority",
            HordeRights.All,
            reply: (reply, call) =>
                HordeCall.Keep(reply.Orders, raw =>
                    !call.IsGuest
                    || (OperatorOrder.TryRead(raw.Span, out var order) && order.Kind == OrderKind.Operators)
                )
        );
        table.Add<GetKeysRequest, GetKeysReply>(Operator.Descriptor, "GetKeys", HordeRights.All, reply: LimitKeys);
        table.Add<ListMembersRequest, ListMembersReply>(
            Operator.Descriptor,
            "ListMembers",
            HordeRights.All,
            reply: (reply, call) =>
            {
                HordeCall.Keep(reply.Members, member =>
                    !call.IsGuest
                    || member.Self
                    || call.Mirror.Book.Map.Contains(call.Horde, NodeId.Read(member.NodeId.Span))
                );
                reply.Settled &= !call.IsGuest;
            }
        );
        table.Add<GetStatusRequest, GetStatusReply>(
            Operator.Descriptor,
            "GetStatus",
            HordeRights.View,
            reply: (reply, call) =>
            {
                HordeCall.Keep(reply.Warnings, _ => !call.IsGuest);
                HordeCall.Keep(reply.Unread, _ => !call.IsGuest);
                HordeCall.Keep(reply.VoterDetails, _ => !call.IsGuest);
                if (call.IsGuest)
                    reply.AmbiguousNames.Clear();
            }
        );
        AddRegistry(table);

        table.Add<ReadHordesRequest, HordeListing>(HordeDesk.Descriptor, "Read", HordeRights.All);
        table.Add<AccessRequest, AccessReply>(HordeDesk.Descriptor, "GetAccess", HordeRights.All);
        table.Add<ListPeersRequest, PeerStates>(HordeDesk.Descriptor, "ListPeers", HordeRights.View);
        table.Add<HordeAuditRequest, HordeAction>(HordeDesk.Descriptor, "ListAudit", HordeRights.View);
        table.Add<HordeChange, HordeOutcome>(HordeDesk.Descriptor, "Change", HordeRights.Admin, (request, call) =>
            call.ReadSigned(request.Document, HordeRecord.Parser, record => record.Horde)
        );
    }

    private static void AddRegistry(ScopeTable table)
    {
        table.Add<ListServicesRequest, ListServicesReply>(
            Operator.Descriptor,
            "ListServices",
            HordeRights.View,
            reply: (reply, call) =>
            {
                HordeCall.Keep(reply.Entries, entry => call.Owns(entry.Api));
                reply.Entries.ToList().ForEach(HordeQuery.Localize);
            }
        );
        table.Add<FindRequest, FindReply>(Reeve.Descriptor, "Find", HordeRights.View, (request, call) =>
            call.Demand(!call.IsGuest || IsWithin(request.Selector ?? new(), call))
        );
        table.Add<ShowHealthRequest, ShowHealthReply>(
            HealthDesk.Descriptor,
            "Show",
            HordeRights.View,
            LimitHealth,
            (reply, call) =>
            {
                HordeCall.Keep(reply.Lines, line => line.Level >= HealthLevel.Node || call.Owns(line.Name));
                call.Localize(reply);
            }
        );
        table.Add<BeatRequest, BeatReply>(Heartbeater.Descriptor, "Beat", HordeRights.None, (request, call) =>
        {
            if (
                !call.Caller.IsInstance
                && !request.Goodbye
                && !call.Mirror.Book.Map.Contains(call.Horde, call.Node.Facts.Id)
            )
                throw CallFault.Refused(
                    $"This node is not in the horde '{call.Horde}'. See 'crux horde show {call.Horde}'."
                );
        });
    }

    private static bool IsWithin(Protos.Selector selector, HordeCall call) =>
        HordeNames.HordeOf(selector.Api).Length == 0
        && (
            selector.Group.Length == 0
            || selector.Group == call.Horde
            || selector.Group == call.Node.Facts.Group
            || call.Mirror.Book.Peers[call.Horde]
                .Any(peer => peer.Peering.Name == selector.Group && call.Mirror.Current.IsActive(peer))
        );

    // The line of a node or of the group would sum up all hordes.
    private static void LimitHealth(ShowHealthRequest request, HordeCall call)
    {
        var selector = request.Selector ??= new();
        call.Demand(
            (selector.Group.Length == 0 || selector.Group == call.Horde)
                && (selector.Api.Length > 0 || request.Level < HealthLevel.Node)
        );
        (selector.Group, selector.Api) = ("", call.QualifyFilter(selector.Api));
    }

    private static void LimitKeys(GetKeysReply reply, HordeCall call)
    {
        foreach (
            var field in GetKeysReply
                .Descriptor.Fields.InFieldNumberOrder()
                .Where(field => call.IsGuest && field.FieldNumber != GetKeysReply.ShutOutFieldNumber)
        )
            field.Accessor.Clear(reply);
    }
}
