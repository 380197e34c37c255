namespace Crux.Simulator.Invariants;

/// <summary>Whose end one node saw, and whom it followed, in this life of its own.</summary>
internal sealed class NodeView
{
    private readonly Dictionary<NetAddress, (uint Incarnation, Instant Until)> _ended = [];
    private readonly Dictionary<Id128, ulong> _terms = [];

    /// <summary>Whether it knows of any end.</summary>
    public bool SawEnds => _ended.Count > 0;

    /// <summary>The lives at an address are over, up to this one, as far as anybody remembers: so long, by its own clock.</summary>
    public void Ends(NetAddress address, uint incarnation, Instant until) => _ended[address] = (Math.Max(incarnation, _ended.GetValueOrDefault(address).Incarnation), until);

    /// <summary>Whether this very life was seen to end, and that is not forgotten.</summary>
    public bool SawEndOf(NetAddress address, uint incarnation, Instant now)
    {
        if (!_ended.TryGetValue(address, out var last))
            return false;
        if (now < last.Until)
            return incarnation <= last.Incarnation;
        _ended.Remove(address);
        return false;
    }

    /// <summary>Notes that it follows a leader of this term; false where it followed one of a higher.</summary>
    public bool Follows(Id128 lineage, ulong term)
    {
        if (_terms.GetValueOrDefault(lineage) > term)
            return false;
        _terms[lineage] = term;
        return true;
    }

    /// <summary>A new process remembers nothing.</summary>
    public void Forget()
    {
        _ended.Clear();
        _terms.Clear();
    }
}
