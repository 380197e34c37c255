using Crux.Scheduling.Replication;

namespace Crux.Placement.Tests.Replication;

/// <summary>The record in group info. A swap may arrive long after its sender has given up on it.</summary>
internal sealed class ModelStore(ReplicaRecord first)
{
    private readonly List<(Instant At, ReplicaRecord Record, Action<ReplicaRecord?> Reply)> _onTheirWay = [];

    public List<ReplicaRecord> History { get; } = [first];

    public ReplicaRecord Record => History[^1];

    public Instant DownUntil { get; set; }

    /// <param name="reply">Gets the stored record; null if another writer was first.</param>
    public void Send(Instant arrival, ReplicaRecord record, Action<ReplicaRecord?> reply) =>
        _onTheirWay.Add((arrival, record, reply));

    public void Put(ReplicaRecord record) => History.Add(record with { Epoch = Record.Epoch + 1 });

    public void Tick(Instant now)
    {
        while (now >= DownUntil && _onTheirWay.FindIndex(swap => swap.At <= now) is >= 0 and var index)
        {
            var (_, record, reply) = _onTheirWay[index];
            _onTheirWay.RemoveAt(index);
            var isWon = record.Epoch == Record.Epoch;
            if (isWon)
                Put(record);
            reply(isWon ? Record : null);
        }
    }
}
