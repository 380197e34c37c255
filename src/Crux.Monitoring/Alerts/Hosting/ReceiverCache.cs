using Crux.Monitoring.Alerts.Rules;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store;
using Crux.Store.Manifests;
using Crux.Store.Secrets;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Monitoring.Alerts.Hosting;

/// <summary>A voter's copy of the receivers with their URLs, so that it can send without a leader or the store, also after a restart.</summary>
/// <remarks>Thread-safe. Only the daemon's user can read the file, as with the keys of all secrets, which a voter has beside it.</remarks>
internal sealed class ReceiverCache(NodeContext node, IGroupInfo info, ReceiverStore store)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(2);

    private readonly string _path = Path.Combine(node.FlockDirectory, "alerts", "receivers");
    private readonly AlertReporter _reporter = new(node.Loggers);
    private volatile StoredReceivers _current = new();

    /// <summary>Nobody changes it. It is empty unless this node is a voter, or was one when it last saw a leader.</summary>
    public StoredReceivers Current => _current;

    /// <summary>This flock's own receivers whose URL this node has.</summary>
    public List<Receiver> UsableOf(StoredReceivers stored) =>
        [.. stored.Receivers.Where(it => stored.Urls.ContainsKey(it.Reference) && !store.IsRestored(it))];

    public async Task RunAsync(CancellationToken stopping)
    {
        if (CacheFile.Read(_path, StoredReceivers.Parser) is { Version: AlertMachine.Version } stored)
            _current = stored;
        await info.WhenCreatedAsync(stopping);
        while (true)
        {
            if (!IsHolder(await node.View.WhenAsync(view => view.Grade == LeaderGrade.Fenced, stopping)))
                Replace(new());
            await node.View.WhenAsync(IsHolder, stopping);
            // Without a leader, the view says nothing certain of who votes.
            await Loops.UntilFirstEndsAsync(stopping, FollowAsync, token =>
                node.View.WhenAsync(view => view.Grade == LeaderGrade.Fenced && !IsHolder(view), token)
            );
        }
    }

    private static bool IsHolder(GroupSnapshot view) => SystemSecrets.HoldersIn(view).Contains(view.Self);

    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var listing = await info.ListAsync(ReceiverStore.Prefix, cancellationToken);
                if (await TakeAsync(ReceiverStore.Read(listing.Entries), cancellationToken))
                {
                    await info.WatchAsync(ReceiverStore.Prefix, listing.Revision, cancellationToken)
                        .AnyAsync(batch => batch.Writes.Count > 0, cancellationToken);
                    continue;
                }
            }
            catch (Exception problem) when (problem is GroupInfoException or RpcException)
            {
                // The copy is for just these times.
            }
            await Task.Delay(RetryPause, node.Clock.Time, cancellationToken);
        }
    }

    /// <summary>Returns whether it has all URLs. Each is read by itself, so that one lost secret silences no other receiver.</summary>
    private async Task<bool> TakeAsync(List<Receiver> receivers, CancellationToken cancellationToken)
    {
        var next = new StoredReceivers { Receivers = { receivers } };
        foreach (var reference in receivers.Select(it => it.Reference))
        {
            try
            {
                next.Urls[reference] = _current.Urls.GetValueOrDefault(reference)
                    ?? (await store.Secrets.ReadAsync([reference], cancellationToken))[reference];
            }
            catch (SecretException)
            {
                // The leader is away, or does not know yet that this node votes.
            }
        }
        Replace(next);
        return receivers.TrueForAll(it => next.Urls.ContainsKey(it.Reference));
    }

    private void Replace(StoredReceivers next)
    {
        next.Version = next.Receivers.Count > 0 ? AlertMachine.Version : 0;
        if (next.Equals(_current))
            return;
        _current = next;
        try
        {
            if (next.Receivers.Count == 0)
            {
                File.Delete(_path);
                return;
            }
            Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
            DurableFile.Replace(_path, next.ToByteArray());
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            _reporter.ReceiversNotKept(_path, problem.Message);
        }
    }
}
