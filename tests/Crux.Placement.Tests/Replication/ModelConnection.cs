using Crux.Contracts.Instances;
using Crux.Machines;

namespace Crux.Placement.Tests.Replication;

/// <summary>One connection between two sides of DRBD: its handshake, its resync, and how each side notices its end.</summary>
internal sealed class ModelConnection(ModelDrbd one, ModelDrbd two, SeededRandom random)
{
    /// <summary>The interval of DRBD's pings, and their timeout.</summary>
    public static readonly TimeSpan LongestSilence = TimeSpan.FromSeconds(2.5);

    private readonly TimeSpan[] _silence = [TimeSpan.Zero, TimeSpan.Zero];
    private (ModelDrbd Source, ModelDrbd Target, Instant End)? _resync;
    private bool _hasEnded;
    private bool _isStalled;

    public bool IsFlowing => !_hasEnded && !_isStalled;

    public static void Handshake(ModelDrbd one, ModelDrbd two, SeededRandom random, Instant now)
    {
        var connection = new ModelConnection(one, two, random);
        var isRefused = (one.IsPrimary && two.IsPrimary) || HasOtherData(one, two) || HasOtherData(two, one);
        if (isRefused || !connection.Negotiate(now))
        {
            connection.Refuse(now);
            return;
        }
        one.Join(connection);
        two.Join(connection);
        connection.ExchangeStates();
    }

    public ModelDrbd Other(ModelDrbd side) => side == one ? two : one;

    public void End() => _hasEnded = true;

    /// <summary>Called for each side that runs.</summary>
    public void Tick(ModelDrbd side, Instant now, TimeSpan step, bool isReachable)
    {
        var index = side == one ? 0 : 1;
        _isStalled = !isReachable;
        if (!IsFlowing)
        {
            // The next ping may be due at any moment of its interval.
            _silence[index] += _silence[index] == TimeSpan.Zero ? step + random.Next(TimeSpan.FromSeconds(1)) : step;
            if (_silence[index] >= LongestSilence)
                side.Drop(now, CopyLink.Connecting);
            return;
        }
        _silence[index] = TimeSpan.Zero;
        if (_resync is var (source, target, end))
        {
            var isAborted = source.Disk == DiskState.Diskless || target.Disk == DiskState.Diskless;
            if (!isAborted && now >= end)
                target.TakeDataOf(source);
            _resync = isAborted || now >= end ? null : _resync;
        }
        ExchangeStates();
    }

    public void Stall() => _isStalled = true;

    public void ExchangeStates()
    {
        if (!IsFlowing)
            return;
        // A second round, because a side may begin a generation on what it sees in the first.
        for (var round = 0; round < 2; round++)
        {
            one.SeePeer(two.Disk, two.IsPrimary);
            two.SeePeer(one.Disk, one.IsPrimary);
        }
    }

    /// <summary>Compares the two disks, and begins a resync if they differ. Returns false if DRBD gives up.</summary>
    public bool Negotiate(Instant now)
    {
        _resync = null;
        var hasTwoDisks = one.Disk != DiskState.Diskless && two.Disk != DiskState.Diskless;
        if (!hasTwoDisks || (one.Disk == DiskState.Inconsistent && two.Disk == DiskState.Inconsistent))
            return true;
        var source = FindSource();
        if (source is null && one.Stored.Generations.SequenceEqual(two.Stored.Generations))
        {
            one.SetDisk(DiskState.UpToDate);
            two.SetDisk(DiskState.UpToDate);
            return true;
        }
        if (source is null || Other(source).IsPrimary)
        {
            Refuse(now);
            return false;
        }
        source.SetDisk(DiskState.UpToDate);
        Other(source).SetDisk(DiskState.Inconsistent);
        _resync = (source, Other(source), now + random.Next(TimeSpan.FromSeconds(4)));
        return true;
    }

    private static bool HasOtherData(ModelDrbd primary, ModelDrbd peer) =>
        primary is { IsPrimary: true, Disk: DiskState.Diskless }
        && primary.Exposed != peer.Stored.Generations.LastOrDefault();

    private void Refuse(Instant now)
    {
        one.Drop(now, CopyLink.StandAlone);
        two.Drop(now, CopyLink.StandAlone);
    }

    // Null if the copies are equal, or if both have changed and nobody gives way.
    private ModelDrbd? FindSource()
    {
        ModelDrbd[] sides = [one, two];
        if (sides.FirstOrDefault(side => side.Disk == DiskState.Inconsistent) is { } incomplete)
            return Other(incomplete);
        if (sides.FirstOrDefault(side => side.Stored.Descends(Other(side).Stored)) is { } newer)
            return newer;
        if (one.Stored.Generations.SequenceEqual(two.Stored.Generations))
            return sides.FirstOrDefault(side =>
                side is { IsPrimary: false, Stored.CrashedAsPrimary: true } && !Other(side).IsPrimary
            );
        return sides.FirstOrDefault(side => !side.Discards && Other(side).Discards);
    }
}
