using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Election.Fenced;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock;

/// <summary>
/// The memory that a machine touches in most calls, for an owner of thousands who knows whose turn comes next.
/// </summary>
/// <remarks>It changes nothing, and to leave any of it out costs time only (ADR 0044). The machine's owner calls it.</remarks>
public sealed class Footprint
{
    /// <summary>Lines of memory that it takes itself.</summary>
    public const int Lines = 7;

    /// <summary>A longer datagram is mostly about many blocks, and brings members.</summary>
    private const int ShortBytes = 160;

    private const int ObserverLines = 6;

    private readonly FlockState _state;
    private readonly Observers _observers;
    private readonly FencedElection _election;
    private readonly KeyDesk _keys;
    private readonly Extent[] _ofEveryCall;
    private readonly Extent[] _ofEveryStep;

    internal Footprint(FlockState state, Observers observers, FencedElection election, KeyDesk keys, ReadOnlySpan<Extent> ofEveryCall, ReadOnlySpan<Extent> ofEveryStep)
    {
        (_state, _observers, _election, _keys) = (state, observers, election, keys);
        (_ofEveryCall, _ofEveryStep) = (ofEveryCall.ToArray(), ofEveryStep.ToArray());
    }

    /// <summary>The boot that a datagram claims to be of; 0 where it is too short.</summary>
    public static ulong SaltOf(ReadOnlySpan<byte> datagram) => datagram.Length >= Codec.FrameHeader.SizeBytes ? Codec.FrameHeader.Read(datagram).Salt : 0;

    /// <summary>The parts that every call goes through.</summary>
    public void FetchParts()
    {
        Fetch(_ofEveryCall);
        Prefetch.Lines(_ofEveryStep, 5);
    }

    /// <summary>What those parts look the sender of a datagram up in; a moment later, when they have come.</summary>
    public void FetchTables(NetAddress from, ReadOnlySpan<byte> datagram)
    {
        Prefetch.Lines(_state.Claim, 2);
        _state.Gate.Senders.FetchPlace(SaltOf(datagram));
        if (datagram.Length <= ShortBytes)
        {
            _state.View.Blocks.FetchPlace(BlockId.Of(from));
            return;
        }
        _state.View.Blocks.FetchPlaces();
        _state.Gate.FetchOwn();
        Prefetch.Lines(_observers, ObserverLines);
    }

    /// <summary>What those tables lead to; again a moment later.</summary>
    public void FetchEntries(NetAddress from, ReadOnlySpan<byte> datagram)
    {
        Prefetch.Lines(_state.Gate.Senders.Find(SaltOf(datagram)), 3);
        _state.View.Blocks.Fetch(BlockId.Of(from));
        if (datagram.Length > ShortBytes)
            _observers.FetchForArrivals();
    }

    /// <summary>The parts that a step asks whether anything is due. Only the machine knows when it takes one.</summary>
    internal void FetchStep()
    {
        Fetch(_ofEveryStep);
        _state.Gate.FetchOwn();
        Prefetch.Lines(_observers.BeatTargets, 2);
        Prefetch.Lines(_state.Gate.Ring.Active, 4);
        foreach (var subject in _observers.Beating)
            Prefetch.Lines(subject, 4);
        if (_state.Claim is { } claim)
            _state.View.Blocks.Fetch(BlockId.Of(claim.Address));
        Prefetch.Lines(_election.Memory, 2);
        Prefetch.Lines(_keys.Notice, 4);
    }

    private static void Fetch(Extent[] parts)
    {
        foreach (var (first, lines) in parts)
            Prefetch.Lines(first, lines);
    }

    /// <summary>A part, and in how many lines it lies together with those that were made right after it.</summary>
    internal readonly record struct Extent(object First, int Lines);
}
