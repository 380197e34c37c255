namespace Crux.Machines.Flock.Election.Fenced;

/// <summary>
/// How high a term is believed. One that nobody could have reached by counting would leave no room to count on; but others may have believed smaller lies
/// that this node never heard, and elect above them. So each signed word from beyond moves the horizon as far as a lie could have.
/// </summary>
internal struct TermHorizon
{
    private ulong _from;

    /// <summary>Terms are known to have come so far.</summary>
    public void Reach(ulong term) => _from = Math.Max(_from, term);

    /// <summary>Whether a term is believed, where <paramref name="highest"/> has been.</summary>
    public bool Admits(ulong term, ulong highest)
    {
        Reach(highest);
        if (term > ElectionRules.MaxTerm)
            return false;
        if (term <= _from + ElectionRules.MaxTermLeap)
            return true;
        _from += ElectionRules.MaxTermLeap;
        return false;
    }
}
