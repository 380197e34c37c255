using Crux.Machines;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Tests.Simulation;

/// <summary>Makes one random call after another, and retries each with the same id until it is answered.</summary>
/// <param name="readsLocally">The planted bug: reads come from any replica's state, with no read index.</param>
internal sealed class SimulatedClient(
    SimulatedCluster cluster,
    SeededRandom random,
    Func<long> nextStamp,
    List<Operation> history,
    bool readsLocally
)
{
    private readonly Dictionary<string, long> _revisions = [];
    private (Request Request, long Start)? _call;
    private Instant _retryAt;
    private int _node;

    public bool IsIdle => _call is null;

    public void Step(bool mayStart)
    {
        if (_call is null && mayStart)
            (_call, _retryAt) = ((NewRequest(), nextStamp()), cluster.Now);
        if (_call is not var (request, start) || cluster.Now < _retryAt)
            return;
        // Some calls go to any node, so that a deposed leader is asked too.
        if (cluster.Replicas[_node] is null || random.Next(4) == 0)
            _node = random.Next(SimulatedCluster.Size);
        if (cluster.Replicas[_node] is not { } replica)
            return;
        _retryAt = cluster.Now + (20 * SimulatedCluster.StepTime);
        if (readsLocally && request.HasGet)
            Receive(request, start, new Reply { Code = ReplyCode.Ok, Items = { replica.State.List(request.Get) } });
        else
            replica.Ask(cluster.Now, request, reply => Receive(request, start, reply));
    }

    private Request NewRequest()
    {
        var (key, kind, id) = ($"k{random.Next(3)}", random.Next(10), $"{nextStamp()}");
        if (kind < 5)
            return new Request { Get = key };
        var command = new Command
        {
            Id = ByteString.CopyFromUtf8(id),
            Writes =
            {
                kind == 5
                    ? new Write { Key = key }
                    : new Write { Key = key, Value = ByteString.CopyFromUtf8(id) },
            },
        };
        if (kind >= 8)
            command.Conditions.Add(new Condition { Key = key, Revision = _revisions.GetValueOrDefault(key) });
        return new Request { Commit = command };
    }

    private void Receive(Request request, long start, Reply reply)
    {
        if (_call?.Start != start || random.Next(100) < cluster.FaultPercent)
            return;
        if (reply.Code != ReplyCode.Ok)
        {
            (_retryAt, _node) = (
                cluster.Now,
                cluster.NodeOf(reply.Leader?.Replica ?? 0) is >= 0 and var leader
                    ? leader
                    : random.Next(SimulatedCluster.Size)
            );
            return;
        }
        _call = null;
        if (request.Commit is { Writes: [var write] } command)
        {
            var value = write.HasValue ? write.Value.ToStringUtf8() : null;
            history.Add(
                new Operation(
                    write.Key,
                    start,
                    nextStamp(),
                    true,
                    value,
                    reply.Revision,
                    command.Conditions.SingleOrDefault()?.Revision,
                    reply.Succeeded
                )
            );
            return;
        }
        var item = reply.Items.SingleOrDefault();
        history.Add(
            new Operation(
                request.Get,
                start,
                nextStamp(),
                false,
                item?.Value.ToStringUtf8(),
                _revisions[request.Get] = item?.Revision ?? 0
            )
        );
    }
}
