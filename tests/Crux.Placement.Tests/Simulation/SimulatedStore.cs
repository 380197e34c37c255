using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Store;
using Crux.Store.State;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Placement.Tests.Simulation;

/// <summary>The real state machine of group info, with its conditions and its limit, but without the Raft group around it.</summary>
internal sealed class SimulatedStore
{
    private const string Filler = "apps/filler/";

    private static readonly byte[] Zeros = new byte[InfoLimits.MaxValueBytes];

    private readonly InfoState _state;
    private long _index;

    /// <param name="backup">Null for a store without keys, as after a second birth.</param>
    /// <param name="generation">0 unless it is restored.</param>
    public SimulatedStore(InfoListing? backup = null, long generation = 0)
    {
        var items = (backup?.Entries ?? []).Select(it => new Item
        {
            Key = it.Key,
            Value = ByteString.CopyFrom(it.Value.Span),
            Revision = it.Revision,
        });
        var image = new StateImage { Revision = Generations.FirstRevisionOf(generation), Items = { items } };
        _state = new InfoState(image.ToByteString(), historyRevisions: 1);
    }

    public long SizeBytes => _state.SizeBytes;

    public long Revision => _state.Revision;

    public InfoListing List() =>
        new(
            [.. _state.List(IntentKeys.All).Select(item => new InfoEntry(item.Key, item.Value.Memory, item.Revision))],
            Revision
        );

    /// <summary>Null if a condition does not hold, or the store has no room.</summary>
    public InfoBatch? TryCommit(InfoTransaction transaction, out bool isFull)
    {
        var command = new Command
        {
            Conditions =
            {
                transaction.Conditions.Select(it => new Condition { Key = it.Key, Revision = it.Revision }),
            },
            Writes =
            {
                transaction.Writes.Select(it => it.Value is null ? new Write { Key = it.Key } : Put(it.Key, it.Value)),
            },
        };
        Assert.Null(InfoLimits.FindProblem(command));
        var receipt = Apply(command);
        isFull = receipt.Code == ReplyCode.Refused;
        return receipt.Succeeded ? new InfoBatch(receipt.Revision, transaction.Writes) : null;
    }

    public InfoBatch Commit(IReadOnlyList<InfoWrite> writes) =>
        TryCommit(new([], writes), out _) ?? throw new InvalidOperationException("The store is full.");

    /// <summary>Takes up all room that is left, to the last byte if a key fits.</summary>
    public void Fill()
    {
        while (
            InfoLimits.MaxStoreBytes - SizeBytes - InfoState.SizeOf($"{Filler}{_index}", ByteString.Empty)
                is >= 0
                    and var room
        )
            Apply(
                new Command
                {
                    Writes = { Put($"{Filler}{_index}", Zeros.AsMemory(0, (int)Math.Min(room, Zeros.Length))) },
                }
            );
    }

    /// <summary>Undoes <see cref="Fill"/>.</summary>
    public void Free() =>
        Apply(new Command { Writes = { _state.List(Filler).Select(item => new Write { Key = item.Key }).ToList() } });

    private static Write Put(string key, ReadOnlyMemory<byte> value) =>
        new() { Key = key, Value = UnsafeByteOperations.UnsafeWrap(value) };

    private Receipt Apply(Command command)
    {
        command.AfterIndex = _index++;
        command.Id = ByteString.CopyFrom(BitConverter.GetBytes(_index));
        return _state.Apply(_index, command);
    }
}
