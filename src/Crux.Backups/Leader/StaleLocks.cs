using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Node.Systems;
using Grpc.Core;

namespace Crux.Backups.Leader;

/// <summary>Removes the locks that killed programs have left in the repository.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class StaleLocks(NodeContext node) : IDisposable
{
    /// <summary>In a larger flock, the members whose names resemble a lock's hostname are asked first.</summary>
    private const int MaxAsked = 256;

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(10);

    // restic can only remove all locks. So a second job must not act on a list from before the first one's removal.
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>It does nothing while any lock may be in use.</summary>
    public async Task RemoveAsync(Restic restic, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var locks = await restic.ListLocksAsync(cancellationToken);
            if (locks.Count > 0 && await AreStaleAsync(locks, cancellationToken))
                await restic.RemoveAllLocksAsync(cancellationToken);
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private async Task<bool> AreStaleAsync(List<RepositoryLock> locks, CancellationToken cancellationToken)
    {
        var view = node.View.Current;
        var asked = view
            .Members.Where(member => member.Status == MemberStatus.Alive)
            .OrderByDescending(member =>
                locks.Exists(held => held.Hostname.StartsWith(member.Name, StringComparison.OrdinalIgnoreCase))
            )
            .Take(MaxAsked);
        var replies = await Task.WhenAll(asked.Select(member => AskAsync(member, locks, cancellationToken)));
        var answers = replies.OfType<LockHolders>().Where(reply => reply.Holders.Count == locks.Count).ToList();
        var nowMs = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return locks
            .Index()
            .All(it =>
                LockRules.IsStale(
                    it.Item,
                    answers.ConvertAll(reply => reply.Holders[it.Index]),
                    answers.Count >= view.Size,
                    nowMs
                )
            );
    }

    private async Task<LockHolders?> AskAsync(
        Member member,
        List<RepositoryLock> locks,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var call = new CallOptions(deadline: DateTime.UtcNow + AnswerLimit, cancellationToken: cancellationToken);
            return await new BackupPeers.BackupPeersClient(node.Peers.Connect(member)).FindHoldersAsync(
                new() { Locks = { locks } },
                call
            );
        }
        catch (Exception problem) when (JobCalls.IsExpected(problem) && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
