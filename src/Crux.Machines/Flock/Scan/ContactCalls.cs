namespace Crux.Machines.Flock.Scan;

/// <summary>
/// Says hello to the contacts that are not in the view, one after the other. In the sweep each is one address of a thousand or of millions,
/// though the operator has said that somebody is there (ADR 0077).
/// </summary>
internal sealed class ContactCalls
{
    /// <summary>After the first call; it doubles, until the whole group calls at <see cref="FlockOptions.SlowScanRate"/>.</summary>
    public static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20);

    /// <summary>However large the group: this node may be the only one that was given the contact.</summary>
    public static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    /// <summary>A contact that answers and does not let this node in is left alone for a second, and then twice as long each time, so often: 256 s.</summary>
    public const int MaxDoublings = 8;

    private readonly FlockState _state;
    private readonly Callbacks _callbacks;
    private readonly (NetAddress Address, int Rebuffs, Instant NotBefore)[] _contacts;
    private TimeSpan _pause = FirstPause;
    private int _last;
    private long _turns;

    /// <param name="state">The machine's.</param>
    /// <param name="contacts">At least one, each with its port.</param>
    /// <param name="callbacks">Takes over once a contact has answered.</param>
    public ContactCalls(FlockState state, IEnumerable<NetAddress> contacts, Callbacks callbacks)
    {
        (_state, _callbacks, Due) = (state, callbacks, state.Now);
        _contacts = [.. contacts.Select(address => (address, 0, state.Now))];
        _last = state.Random.Next(_contacts.Length);
        callbacks.GaveUp = Spare;
    }

    public Instant Due { get; private set; }

    public void Tick(Introductions introductions)
    {
        if (_state.Now < Due)
            return;
        // Not as a guess: the kernel's queue of those is full for as long as a silent range is swept.
        if (FindNext() is { } contact)
            introductions.Hello(contact, Reach.Proven);
        Due = _state.Now + (_pause / 2) + _state.Random.Next(_pause);
        // Once through the list as if it were alone.
        var callers = ++_turns < _contacts.Length ? 1 : _state.View.ReachableCount;
        var shared = Math.Min(callers / _state.Options.SlowScanRate, LongestPause.TotalSeconds);
        _pause = TimeSpan.FromSeconds(Math.Min(2 * _pause.TotalSeconds, shared));
    }

    private NetAddress? FindNext()
    {
        for (var looks = 0; looks < _contacts.Length; looks++)
        {
            _last = (_last + 1) % _contacts.Length;
            ref var contact = ref _contacts[_last];
            if (_state.View.IsLive(contact.Address))
                (contact.Rebuffs, contact.NotBefore) = (0, _state.Now);
            else if (_state.Now >= contact.NotBefore && !_callbacks.IsPending(contact.Address))
                return contact.Address;
        }
        return null;
    }

    // Thousands may wait for approval at the same few, and each try costs those a signature.
    private void Spare(NetAddress address)
    {
        foreach (ref var contact in _contacts.AsSpan())
        {
            if (contact.Address == address)
                (contact.Rebuffs, contact.NotBefore) = (Math.Min(contact.Rebuffs + 1, MaxDoublings), _state.Now + TimeSpan.FromSeconds(1 << contact.Rebuffs));
        }
    }
}
