using Crux.Machines.Flock.Keys;
using Crux.Protos;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Crux.Services.Operator;

/// <summary>The flock's keys as <c>crux</c> is told of them.</summary>
internal static class KeyShape
{
    public static GetKeysReply Of(KeyReport held, NodeFacts self, GroupChronicle chronicle)
    {
        // No keys are due to a node that is shut out, though it has heard of them.
        var shutOut = Exclusion.OfShutOut(held, self);
        var reply = new GetKeysReply
        {
            Generation = held.Generation,
            Epoch = (ulong)held.Epoch,
            Age = Duration.FromTimeSpan(held.Age),
            Outdated = held.IsOutdated && shutOut is null,
            SecretTag = held.SecretTag,
            Next = held.Next,
            Holding = (uint)held.Holding,
            Needed = (uint)held.Needed,
            NeedsApproval = held.NeedsApproval,
            MembersNamed = held.KnowsMembers,
            Refused = held.Refused ?? (shutOut is null ? "" : $"{shutOut.What} {shutOut.Remedy}"),
        };
        chronicle.NoteAskers(held.Pending);
        reply.Missing.Add(held.Missing.Select(address => address.ToString()));
        reply.Excluded.Add(held.Excluded.Select(id => ByteString.CopyFrom(id.ToArray())));
        reply.Pending.Add(held.Pending.Select(node => new Protos.PendingNode
        {
            NodeId = ByteString.CopyFrom(node.Id.ToArray()),
            Name = node.Name,
            Address = node.Address.ToString(),
            WaitsFor = Duration.FromTimeSpan(node.AskedAt - node.Since),
        }));
        reply.ShutOut.Add(held.ShutOut.Select(node =>
        {
            var was = chronicle.LastHeardOf(node.Id);
            return new Protos.ShutOutNode
            {
                NodeId = ByteString.CopyFrom(node.Id.ToArray()),
                Name = was?.Name ?? "",
                Address = was?.Address.ToString() ?? "",
                Order = node.Sequence,
                Revoked = node.IsRevoked,
            };
        }));
        return reply;
    }
}
