using Crux.Operations.Ingress;
using Crux.Operations.Services;
using Crux.Placement;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Operations.Drains;

/// <summary>Moves the instances off a node, and lets it take instances again.</summary>
public static class NodeDrains
{
    public static async Task<Outcome<ChangeResult>> DrainAsync(
        Session session,
        NodeDrainRequest drain,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var (name, withVolumes, wait) = drain;
        var id = (await NodeNames.FindLiveAsync(client.Node, [name], cancellationToken))[0];
        var request = new DrainRequest { NodeId = ByteString.CopyFrom(id.ToArray()), NodeName = name };

        var reply = await (
            withVolumes
                ? client.Calls.DrainWithVolumesAsync(request, client.Options(cancellationToken))
                : client.Calls.DrainAsync(request, client.Options(cancellationToken))
        );
        var seen = new HashSet<string>();
        return await Waiting.FinishAsync(
            client,
            reply,
            $"{name} is draining, until 'crux node undrain {name}'.",
            wait,
            new StateRequest { Node = id.ToString(), IncludeVolumes = withVolumes },
            state => withVolumes ? VolumeMoves.JudgeDrain(state, id, seen) : WaitVerdict.OfDrain(state, id),
            cancellationToken,
            verdict => IngressWait.ConfirmDrainAsync(client, name, verdict, wait.Limit, cancellationToken)
        );
    }

    public static async Task<Outcome<ChangeJson>> UndrainAsync(
        Session session,
        string name,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);

        // A drained node is often switched off, and then only its drain knows its name.
        var drains = (
            await client.GetStateAsync(new StateRequest { Node = name, OnlySummary = true }, cancellationToken)
        ).Drains;
        await NodeNames.DemandUnambiguousAsync(client.Node, [name], cancellationToken);
        // Several, while a new node has yet to take over the drain of its namesake.
        var ids = drains.Where(drain => drain.Node == name).Select(drain => drain.NodeId).ToList();
        if (ids.Count == 0)
            ids.Add(
                ByteString.CopyFrom(
                    (await NodeNames.FindLiveAsync(client.Node, [name], cancellationToken))[0].ToArray()
                )
            );
        var reply = new IntentReply();
        foreach (var id in ids)
            reply.MergeFrom(
                await client.Calls.DrainAsync(
                    new DrainRequest { NodeId = id, Undo = true },
                    client.Options(cancellationToken)
                )
            );
        return new ChangeJson(reply.Changed, reply.Revision, Done: true, []);
    }
}
