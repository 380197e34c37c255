using System.Globalization;
using System.Text;
using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Google.Protobuf;

namespace Crux.Scheduling.Leases;

/// <summary>Chooses each proctor's epoch. An epoch never repeats, not even after a restore.</summary>
public static class EpochRules
{
    public const uint RecordVersion = 1;

    /// <summary>A generation is the time of a restore in seconds, and no flock changes its leader so often in a second.</summary>
    private const ulong EpochsPerGeneration = 1_000;

    /// <summary>Every epoch of the store is above this, and every epoch of a store that it was restored over is not.</summary>
    public static ulong FloorOf(IntentSnapshot intent) => (ulong)intent.Generation * EpochsPerGeneration;

    /// <summary>The transaction that begins a new proctor's term.</summary>
    /// <param name="last">How this node's previous term ended; default if it had none.</param>
    /// <param name="random">Not 0. It becomes the store's id if that has none.</param>
    public static (ulong Epoch, InfoTransaction Transaction) Raise(
        IntentSnapshot intent,
        TermEnd last,
        ulong random,
        long nowUnixMs
    )
    {
        var own = Math.Max(intent.Epoch, FloorOf(intent));
        var epoch = Math.Max(own, last.ReportedEpoch) + 1;
        List<InfoWrite> writes =
        [
            new(IntentKeys.Epoch, Encoding.ASCII.GetBytes(epoch.ToString(CultureInfo.InvariantCulture))),
        ];
        if (intent.Proctor is null)
            writes.Add(
                new(
                    IntentKeys.Proctor,
                    new ProctorRecord
                    {
                        Version = RecordVersion,
                        StoreId = random,
                        TablesAllowed = true,
                    }.ToByteArray()
                )
            );

        // A dean has obeyed an epoch that this store never issued to it, so another store did, and this one may lack anything.
        var isForeign = last.ReportedEpoch > own || (last.ReportedEpoch == own && last.Epoch == own && own > 0);
        if (isForeign && intent.StoreHold is null)
        {
            var hold = new HoldRecord
            {
                Version = RecordVersion,
                Cause = HoldCause.NewStore,
                SinceUnixMs = nowUnixMs,
            };
            writes.Add(new(IntentKeys.StoreHold, hold.ToByteArray()));
        }
        return (epoch, new([new(IntentKeys.Epoch, intent.RevisionOf(IntentKeys.Epoch))], writes));
    }
}
