namespace Crux.Operations;

/// <summary>The members of one flock that a context or a dashboard remembers, and which of them answers in the place of the named node.</summary>
/// <remarks>Thread-safe. It only says where to look: whom to trust is the business of <see cref="KnownNodes"/>.</remarks>
/// <param name="learntAt">In UTC.</param>
/// <param name="save">Gets the members whenever they are learnt.</param>
public sealed class FlockContacts(
    IReadOnlyList<FlockContact> members,
    DateTime learntAt = default,
    Action<IReadOnlyList<FlockContact>>? save = null
)
{
    /// <summary>Further members are not remembered.</summary>
    public const int MaxMembers = 16;

    /// <summary>After this time the members are learnt again.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private volatile IReadOnlyList<FlockContact> _members = members;
    private volatile FlockContact? _current;
    private long _learntTicks = learntAt.Ticks;

    public IReadOnlyList<FlockContact> Members => _members;

    /// <summary>The member that answered last; null for the named node.</summary>
    public FlockContact? Current => _current;

    public bool IsOld => (DateTime.UtcNow - new DateTime(Volatile.Read(ref _learntTicks))).Duration() >= MaxAge;

    /// <summary>Returns whether another node answered before.</summary>
    /// <param name="contact">Null for the named node.</param>
    public bool NoteAnswer(FlockContact? contact)
    {
        if (Interlocked.Exchange(ref _current, contact) == contact)
            return false;
        // The flock has probably changed.
        Volatile.Write(ref _learntTicks, 0);
        return true;
    }

    /// <summary>Takes the members that a node sees. Earlier ones stay while they are trusted, because that node may be cut off.</summary>
    public void Learn(IEnumerable<FlockContact> seen, KnownNodes known)
    {
        lock (_gate)
        {
            var trusted = seen.Concat(_members).Where(member => known.Contains(member.Id));
            _members = [.. trusted.DistinctBy(it => it.Id).DistinctBy(it => it.Address).Take(MaxMembers)];
            Volatile.Write(ref _learntTicks, DateTime.UtcNow.Ticks);
            save?.Invoke(_members);
        }
    }
}
