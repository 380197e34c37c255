namespace Crux.Backups.Rules;

/// <summary>Whether a lock in the repository may be removed. A wrong yes lets a prune delete what a running backup refers to.</summary>
internal static class LockRules
{
    /// <summary>restic renews a lock every 5 minutes, and itself calls one of this age stale.</summary>
    public const long StaleAgeMs = 1_800_000;

    /// <param name="answers">What the nodes say of its holder.</param>
    /// <param name="haveAllAnswered">Whether no member is missing from those.</param>
    public static bool IsStale(
        RepositoryLock held,
        IReadOnlyCollection<LockHolder> answers,
        bool haveAllAnswered,
        long nowMs
    )
    {
        if (held.UnixMs < nowMs - StaleAgeMs)
            return true;
        var ended = answers.Count(answer => answer == LockHolder.Ended);
        // Where several nodes have its hostname, one that has not answered may have it too.
        return !answers.Contains(LockHolder.Running) && (ended == 1 || (ended > 1 && haveAllAnswered));
    }
}
