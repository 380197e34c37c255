namespace Crux.Services.Operator;

/// <summary>
/// Finds two machines that have one address. Each takes the other's place in the view, and that looks whole at any moment; but who leaves an address
/// twice, and another between, was not simply replaced.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class SharedAddresses(TimeProvider time)
{
    /// <summary>Addresses whose departures are kept; the one with the oldest is forgotten first.</summary>
    public const int MaxAddresses = 1024;

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<NetAddress, Departure> _last = [];

    /// <summary>A member has left the view.</summary>
    public void NoteGone(Member gone)
    {
        lock (_gate)
        {
            var before = _last.Remove(gone.Address, out var known) && IsRecent(known) && known.Who.Id != gone.Id ? known : null;
            _last.Add(gone.Address, new(gone, before?.Who, IsTurn: before?.Other?.Id == gone.Id, time.GetTimestamp()));
            if (_last.Count > MaxAddresses)
                _last.RemoveAt(0);
        }
    }

    /// <summary>Each address at which two nodes have taken turns within <see cref="Doctor.Recent"/>, with what to do.</summary>
    public List<(NetAddress Address, Finding Finding)> Find()
    {
        lock (_gate)
            return [.. _last.Where(it => it.Value.IsTurn && IsRecent(it.Value)).Select(it => (it.Key, Describe(it.Value)))];
    }

    private bool IsRecent(Departure departure) => time.GetElapsedTime(departure.At) < Doctor.Recent;

    private Finding Describe(Departure last) => new("shared-address", true,
        $"{last.Who.Name} and {last.Other!.Name} take turns at {last.Who.Address}, the last time {time.GetElapsedTime(last.At).TotalSeconds:F0} s ago: two machines have that address.",
        "Give one of them another address. Until then neither stays a member for long, and the registry is unreliable while one of them leads.");

    /// <param name="Who">Left the address last.</param>
    /// <param name="Other">Left it shortly before, where that was another node.</param>
    /// <param name="IsTurn">Whether <paramref name="Who"/> had left it before that one too.</param>
    /// <param name="At">A timestamp.</param>
    private sealed record Departure(Member Who, Member? Other, bool IsTurn, long At);
}
