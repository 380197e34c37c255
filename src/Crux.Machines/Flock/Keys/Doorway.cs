using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Keys;

/// <summary>Who may come into the view without the flock's keys: by what the operator said, and by how much of that this node can know (ADR 0055).</summary>
/// <param name="state">The node, as it starts.</param>
/// <param name="hadKeys">Whether it has found keys on its disk.</param>
internal readonly struct Doorway(FlockState state, bool hadKeys)
{
    /// <summary>A member that is started anew has the keys again within this where its flock runs, also if its first hellos are lost.</summary>
    public static readonly TimeSpan TimeToGetKeys = TimeSpan.FromSeconds(10);

    private readonly Instant _expectsKeysUntil = hadKeys ? state.Now + TimeToGetKeys : state.Now;

    /// <summary>Whether the flock file shows that somebody is a member: where it lets anybody in, or members have nothing better to show, as when all were started anew.</summary>
    public bool FlockFileWillDo => state.Admission.IsOpenToAll || (Ring.Active is null && !ExpectsKeys);

    private bool ExpectsKeys => Ring.Active is null && state.Now < _expectsKeysUntil;

    private Keyring Ring => state.Gate.Ring;

    /// <summary>Whether a node that has proved who it is may come into the view; one that may not is told why.</summary>
    public bool Admits(NodeBlob newcomer, KeyCourier courier)
    {
        // Others may know more of it. Whoever speaks with the flock's keys was let in by one of them: they are those to ask.
        // Not for ever: where those have other keys by now, it can't read them, and nobody but who is refused could tell it. It grants nothing either way.
        if (Ring.Active is not null && state.Now - Ring.ActiveSince < KeyDesk.TimeToLearn && !state.Admission.IsCurrent && !state.Gate.HasKeys(newcomer.Salt))
            return false;
        var verdict = state.Admission.Judge(state.Now, newcomer.Id, newcomer.Name, newcomer.Address);
        // Who came after approval began knows of no member. Alone, without a leader, it needs one to tell it more than it fears a stranger, who gets nothing of it.
        // Not one that does know them, and is about to meet them: it would bring the stranger along.
        if (verdict == Admittance.Pending && state.Fence is null && state.View.ReachableCount == 1 && !(ExpectsKeys && state.Admission.AreMembersKnownTo(state.Id)))
            return true;
        if (verdict != Admittance.Admitted)
            courier.Refuse(newcomer.Address, newcomer.Salt, verdict);
        return verdict == Admittance.Admitted;
    }
}
