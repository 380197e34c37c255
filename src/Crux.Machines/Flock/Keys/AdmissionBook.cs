namespace Crux.Machines.Flock.Keys;

/// <summary>
/// Who may have the flock's keys. While admission is open, whoever proves the secret; where the operator approves each node, those that
/// were members when that began, and those approved since. A revoked node never. Of two orders about one node the later counts,
/// whichever comes first; but what was said of trust, a revocation or its undoing, no word about admission changes.
/// </summary>
internal sealed class AdmissionBook
{
    /// <summary>
    /// Nodes of which the book says something. Beyond that nobody more is admitted or denied; who is revoked takes the place of one that was denied, or else of one that was
    /// admitted.
    /// </summary>
    public const int MaxNodes = 16_384;

    /// <summary>Nodes that are denied, and not revoked: an operator who may deny must not fill the book for those who may revoke.</summary>
    public const int MaxDenied = MaxNodes / 4;

    /// <summary>Nodes that wait for the operator; who asks beyond that asks again later.</summary>
    public const int MaxPending = 64;

    /// <summary>
    /// The sequence of what no order says: that a node was taken for a member, because it was there or has the flock's keys. Below that of every order, so that each counts, also one that comes late.
    /// </summary>
    public const ulong Guess = 0;

    /// <summary>How long a node that stopped asking keeps its place when others ask.</summary>
    public static readonly TimeSpan PendingLife = TimeSpan.FromMinutes(10);

    private readonly SortedDictionary<NodeId, AdmissionVerdict> _verdicts = [];
    private readonly List<PendingNode> _pending = [];
    private Instant _doubtedUntil = Instant.Never;
    private IReadOnlySet<NodeId>? _members;

    /// <summary>Whether the operator approves each node.</summary>
    public bool NeedsApproval { get; private set; }

    /// <summary>The sequence of the order that said so.</summary>
    public ulong ModeSequence { get; private set; }

    /// <summary>Whether it does not matter who somebody is that has the flock file: admission is open, and nothing was ever said of a node.</summary>
    public bool IsOpenToAll => !NeedsApproval && _verdicts.Count == 0;

    /// <summary>
    /// Whether the operator named the members when it began to approve nodes. Then nobody is one for having been there, or for having the flock's keys, which may be stolen.
    /// </summary>
    public bool KnowsMembers => _members is not null;

    /// <summary>The nodes that wait, in the order in which they first asked.</summary>
    public IReadOnlyList<PendingNode> Pending => _pending;

    /// <summary>What the operator said of each node, and with which order.</summary>
    public IReadOnlyCollection<KeyValuePair<NodeId, AdmissionVerdict>> Verdicts => _verdicts;

    /// <summary>Grows with everything that has to outlive this process.</summary>
    public ulong Version { get; private set; }

    /// <summary>
    /// Whether, in this life, nothing that the operator said of admission can be unknown here. Until then nobody is granted a key: who has
    /// just come, or has slept, would let in whom all others shut out.
    /// </summary>
    public bool IsCurrent { get; private set; }

    /// <summary>The same, or that it was so until a moment ago: an order that comes now is news to all.</summary>
    public bool WasCurrent => IsCurrent || _doubtedUntil != Instant.Never;

    /// <summary>Grows whenever a node is shut out, or let in again.</summary>
    public ulong ShutOuts { get; private set; }

    /// <summary>What was said of a node; null where nothing was.</summary>
    public AdmissionVerdict? Find(NodeId id) => _verdicts.TryGetValue(id, out var verdict) ? verdict : null;

    public bool IsRevoked(NodeId id) => _verdicts.TryGetValue(id, out var verdict) && !verdict.MayJoin;

    /// <summary>Whether the node that keeps this book knows who was a member when approval began: they are named, or it was one of them.</summary>
    public bool AreMembersKnownTo(NodeId self) => KnowsMembers || (_verdicts.TryGetValue(self, out var verdict) && IsGuess(verdict));

    /// <summary>Whether a node has to be approved, and is not.</summary>
    public bool Waits(NodeId id) => NeedsApproval && MayJoin(id) is null;

    /// <summary>Whether a node that proved its id may come in; one that may not yet is noted as asking.</summary>
    public Admittance Judge(Instant now, NodeId id, string name, NetAddress address)
    {
        if (MayJoin(id) ?? !NeedsApproval)
            return Admittance.Admitted;
        if (IsRevoked(id))
            return Admittance.Revoked;
        var place = _pending.FindIndex(node => node.Id == id);
        if (place >= 0)
            _pending[place] = _pending[place] with { Name = name, Address = address, AskedAt = now };
        else if (Forget(now) < MaxPending)
            _pending.Add(new PendingNode(id, name, address, now, now));
        return Admittance.Pending;
    }

    /// <summary>This node was there when the keys began, or has all orders of a member that is current.</summary>
    public void Confirm() => (IsCurrent, _doubtedUntil) = (true, Instant.Never);

    /// <summary>
    /// This node was away, or is of another flock from now on: somebody may have been shut out of whom it has not heard. It is current again when it is told so, or
    /// at <paramref name="until"/>: whoever there is would have told it by then, and where all others were started anew it is the one that they need.
    /// </summary>
    public void Doubt(Instant until)
    {
        if (IsCurrent)
            (IsCurrent, _doubtedUntil) = (false, until);
    }

    /// <summary>Ends a doubt that is over.</summary>
    public void Tick(Instant now)
    {
        if (now >= _doubtedUntil)
            Confirm();
    }

    /// <summary>Forgets what the operator said to a flock that has ended.</summary>
    public void Forget()
    {
        _verdicts.Clear();
        _pending.Clear();
        (NeedsApproval, ModeSequence, IsCurrent) = (false, 0, false);
        Version++;
        ShutOuts++;
    }

    /// <summary>Approves each node from now on, <paramref name="members"/> excepted; or opens again.</summary>
    public void SetMode(bool needsApproval, ulong sequence, IEnumerable<NodeId> members)
    {
        if (sequence < ModeSequence)
            return;
        (NeedsApproval, ModeSequence) = (needsApproval, sequence);
        foreach (var member in members)
            Say(member, Guess, mayJoin: true);
        if (!needsApproval)
            _pending.Clear();
        Version++;
    }

    /// <summary>Takes who the members were when approval began; null where the operator did not name them, or so much was said since that not all of it is remembered.</summary>
    public void Name(IReadOnlySet<NodeId>? members)
    {
        _members = members;
        if (members is not null)
            _pending.RemoveAll(node => members.Contains(node.Id));
    }

    /// <summary>
    /// This node comes to others who have had keys for long. Whom it took for a member when it heard of approval, because it met him then, may have waited outside as
    /// it did itself.
    /// </summary>
    public void ForgetGuesses()
    {
        var guessed = _verdicts.Where(it => IsGuess(it.Value)).Select(it => it.Key).ToList();
        guessed.ForEach(id => _verdicts.Remove(id));
        Version++;
    }

    /// <summary>This node has shown that it is a member. What the operator said of it counts all the same, and half of the room is for what the operator says.</summary>
    public void Vouch(NodeId id)
    {
        if (NeedsApproval && !KnowsMembers && _verdicts.Count < MaxNodes / 2 && !_verdicts.ContainsKey(id))
            Say(id, Guess, mayJoin: true);
    }

    /// <summary>Lets a node in, or shuts it out: then it gets no key that comes after.</summary>
    /// <param name="id">The node.</param>
    /// <param name="sequence">The order's.</param>
    /// <param name="mayJoin">Whether it is let in.</param>
    /// <param name="isFirm">Whether who says so may say who is trusted: then no word about admission changes it.</param>
    public void Say(NodeId id, ulong sequence, bool mayJoin, bool isFirm = false)
    {
        var verdict = new AdmissionVerdict(sequence, mayJoin, isFirm);
        var wasShutOut = IsRevoked(id);
        if (_verdicts.TryGetValue(id, out var before))
        {
            if (!verdict.Overrides(before))
                return;
        }
        else if (!HasRoomFor(verdict))
        {
            return;
        }
        _verdicts[id] = verdict;
        _pending.RemoveAll(node => node.Id == id);
        Version++;
        if (!mayJoin || wasShutOut)
            ShutOuts++;
    }

    // Null where nobody said so, nor may it be guessed.
    private bool? MayJoin(NodeId id) =>
        _verdicts.TryGetValue(id, out var verdict) && !(KnowsMembers && IsGuess(verdict)) ? verdict.MayJoin
        : _members?.Contains(id) == true ? true
        : null;

    private bool HasRoomFor(AdmissionVerdict verdict) => verdict switch
    {
        { MayJoin: false, IsFirm: false } => _verdicts.Count < MaxNodes && _verdicts.Values.Count(IsDenial) < MaxDenied,
        { MayJoin: false } => _verdicts.Count < MaxNodes || MakeRoom(IsDenial) || MakeRoom(static other => other.MayJoin),
        _ => _verdicts.Count < MaxNodes,
    };

    private bool MakeRoom(Func<AdmissionVerdict, bool> of)
    {
        foreach (var (id, verdict) in _verdicts)
        {
            if (of(verdict))
                return _verdicts.Remove(id);
        }
        return false;
    }

    private static bool IsGuess(AdmissionVerdict verdict) => verdict is { Sequence: Guess, MayJoin: true, IsFirm: false };

    private static bool IsDenial(AdmissionVerdict verdict) => !verdict.MayJoin && !verdict.IsFirm;

    private int Forget(Instant now)
    {
        _pending.RemoveAll(node => now - node.AskedAt > PendingLife);
        return _pending.Count;
    }
}
