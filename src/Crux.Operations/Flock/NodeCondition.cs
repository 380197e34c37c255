using Crux.Operations.Services;
using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>The state of a node and its flock, with all warnings.</summary>
public static class NodeCondition
{
    public static async Task<Outcome<GetStatusReply>> GetAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var status = await node.Operator.GetStatusAsync(
            new GetStatusRequest { AskOthers = true },
            node.Within(cancellationToken)
        );

        foreach (var warning in status.Warnings)
            session.Warn(warning);
        // Without a seal or a leader there is no proctor, and the lines above say so.
        var hasProctor = status is { Booted: true, LeaderFenced: true, SealedAs.IsEmpty: false };
        if (hasProctor)
            (await TroubleWarnings.ListAsync(new PlacementClient(session), cancellationToken)).ForEach(session.Warn);
        return new(
            status,
            status.Booted && !status.LeaderId.IsEmpty && status.LeaderFenced ? ExitCode.Ok : ExitCode.No
        );
    }
}
