namespace Crux.Machines.Flock.Keys;

/// <summary>
/// By which notices this node goes: those of the leader that it follows. Who follows none, and has no key yet, takes the word of those who let it
/// in. What may count later waits here.
/// </summary>
internal sealed class NoticeChoice(FlockState state)
{
    /// <summary>
    /// Who follows no leader for so long, and hears of newer keys from nobody that it knows, believes it all the same: it was away while all others were replaced. A change of leaders
    /// takes a part of that, so nobody can make use of one.
    /// </summary>
    public static readonly TimeSpan Loneliness = TimeSpan.FromSeconds(30);

    private Instant _overdueAt = Instant.Never;
    private Instant _lonelyAt = Instant.Never;

    /// <summary>The notice to look at once more at every step; null where none waits.</summary>
    public KeyNotice? Waiting { get; private set; }

    /// <summary>When a node that follows nobody stops waiting for a leader to confirm the newer keys of which others know.</summary>
    public Instant Due => _overdueAt;

    public bool IsNews(KeyNotice notice, KeyNotice? known) =>
        known is null || known.Lineage != notice.Lineage || notice.IsNewerThan(known)
        || (state.Fence is { } fence && known.Lineage == fence.Lineage && known.Term > fence.Term);

    /// <summary>Whether this node goes by a notice from now on.</summary>
    /// <param name="notice">The notice, signed right.</param>
    /// <param name="known">The one by which it goes until now.</param>
    /// <param name="isDeaf">Whether others speak with keys that it has not: then it can't hear who leads either.</param>
    /// <param name="givesUp">
    /// Whether to speak in the join tier until it has those keys. Others know of them, no leader comes, and nobody speaks with them: whoever had them was
    /// started anew since, and speaks as all do who have none. Only there can they elect one who makes others.
    /// </param>
    public bool Takes(KeyNotice notice, KeyNotice? known, bool isDeaf, out bool givesUp)
    {
        (Waiting, givesUp) = (null, false);
        if (state.Fence is { } fence)
        {
            (_overdueAt, _lonelyAt) = (Instant.Never, Instant.Never);
            // Who follows nobody takes a revoked leader for a stranger, no worse: others may have no keys but its, and only under these do they hear of the order (ADR 0058).
            if (known is not null && state.Admission.IsRevoked(notice.Leader))
                return false;
            // A leader that was started anew may lack what its former notice names. Who went by that could no longer give it the keys with which it still speaks.
            if (notice.Term < fence.Term && !fence.IsMine && known is not null && known.Lineage != notice.Lineage && state.Gate.Ring.Active is not null)
                return false;
            // Who was started anew alone leads at once, and may meet a flock's keys a moment before its leader.
            if (notice.Lineage == fence.Lineage ? notice.Term > fence.Term : state.Uuid == 0 && fence.IsMine && known is not null && state.Gate.Ring.Active is null)
                Waiting = notice;
            return Waiting is null && notice.Lineage == fence.Lineage && (notice.Leader == fence.Leader || (notice.Term < fence.Term && MayHaveLed(notice.Leader, known)))
                && IsNews(notice, known);
        }
        var isLater = notice.Lineage == known?.Lineage && notice.IsNewerThan(known);
        givesUp = isLater && !isDeaf && state.Now >= _overdueAt;
        _lonelyAt = Instant.Min(_lonelyAt, state.Now + Loneliness);
        if (state.Gate.Ring.Active is null || ((givesUp || (isLater && isDeaf)) && (state.Now >= _lonelyAt || MayHaveMade(notice, known))))
        {
            (_overdueAt, _lonelyAt) = (Instant.Never, Instant.Never);
            return true;
        }
        Waiting = notice;
        // One that was overdue and is not believed is waited for anew.
        _overdueAt = !isLater ? Instant.Never : state.Now < _overdueAt ? Instant.Min(_overdueAt, state.Now + Rotation.Patience) : state.Now + Rotation.Patience;
        return false;
    }

    /// <summary>
    /// Whether a notice can be a leader's of this flock: who signed it led, votes, or is a member whom the operator lets in. Anybody can sign one, and whoever has the flock file can send it in
    /// a member's name. Who has no keys of a sealed flock takes the word of those who let it in.
    /// </summary>
    public bool MayHaveMade(KeyNotice notice, KeyNotice? known)
    {
        if (state.Uuid == 0 || state.Gate.Ring.Active?.Id.Lineage != state.Uuid)
            return true;
        if (notice.Lineage != state.Uuid || state.Admission.IsRevoked(notice.Leader))
            return false;
        if (notice.Leader == known?.Leader || notice.Leader == state.Fence?.Leader || (state.Claim is { } claim && claim.Voters.Any(voter => voter.Id == notice.Leader)))
            return true;
        foreach (var record in state.View.Live)
        {
            if (state.View.BlobOf(record.Address) is { } blob && blob.Id == notice.Leader)
                return !state.Admission.Waits(blob.Id);
        }
        return false;
    }

    // Of a former term only a voter's word can be its leader's. Whoever was shut out could else sign one with a key made for it, and name keys of its own until the new
    // leader speaks. Who knows none yet takes the word of those who let it in.
    private bool MayHaveLed(NodeId signer, KeyNotice? known) =>
        known is null || signer == known.Leader || (state.Claim is { } claim && claim.Voters.Any(voter => voter.Id == signer));
}
