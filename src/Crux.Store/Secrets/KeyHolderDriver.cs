using Crux.Documents;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store.Manifests;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store.Secrets;

/// <summary>Keeps the keys of secrets on the flock's voters, one of which is always the next leader, and on no other node.</summary>
internal sealed class KeyHolderDriver(NodeContext node, IGroupInfo info, ManifestPeers peers)
{
    private static readonly TimeSpan CheckPeriod = TimeSpan.FromMinutes(1),
        RetryPause = TimeSpan.FromSeconds(3);

    /// <summary>A key arrives before its secret is stored, so an unused one is deleted only after this long.</summary>
    private static readonly TimeSpan UnusedTime = TimeSpan.FromHours(1),
        JoinTime = TimeSpan.FromSeconds(10);

    private readonly SecretKeyStore _store = new(Path.Combine(node.FlockDirectory, "secrets", "keys"));
    private readonly ChangeSignal _holdersChanged = new();
    private Dictionary<ByteString, Instant> _unusedSince = [];
    private volatile ByteString[] _missing = [];
    private volatile string? _diskProblem;
    private long _missingSinceTicks;

    /// <summary>Why this node could not serve all secrets as the leader; null if it could, or is no key holder.</summary>
    public string? Problem =>
        _diskProblem
        ?? (
            _missing.Count(id => !_store.Keys.ContainsKey(id)) is > 0 and var count && IsLasting
                ? $"No voter that answers has the keys of {count} of the stored secrets. Run 'crux secret unlock' with the root operator key."
                : null
        );

    // The other voters don't answer a node that has just started until they count it as one of them.
    private bool IsLasting => node.Clock.Now() - new Instant(Volatile.Read(ref _missingSinceTicks)) >= JoinTime;

    /// <summary>In a flock of two only one node votes, and it passes its vote on when it stops. So both hold the keys.</summary>
    public static IEnumerable<NodeId> HoldersIn(GroupSnapshot view) =>
        view is { Size: 2, Voters.Length: 1 }
            ? view.Voters.Union(view.Members.Select(member => member.Id))
            : view.Voters.Union(view is { Grade: LeaderGrade.Fenced, Leader: { } leader } ? [leader] : []);

    public async Task RunAsync(CancellationToken stopping)
    {
        await info.WhenCreatedAsync(stopping);
        _ = FollowViewAsync(stopping);
        while (true)
        {
            var (change, pause) = (_holdersChanged.Next, RetryPause);
            try
            {
                var (lacked, wasLasting) = (_missing.Length, IsLasting);
                await (IsHolder(node.Facts.Id) ? SynchronizeAsync(stopping) : HandOverAsync(stopping));
                // The others may not know yet that this node votes, so the first retry comes soon.
                pause = _missing.Length > lacked || (_missing.Length > 0 && !wasLasting) ? RetryPause : CheckPeriod;
            }
            catch (RpcException)
            {
                // The store or the leader is away, which has its own warning.
            }
            await ChangeSignal.WaitAsync(change, pause, node.Clock, stopping);
        }
    }

    /// <summary>Returns once most voters have the keys on disk.</summary>
    public Task DepositAsync(SecretKeys keys, CancellationToken cancellationToken) =>
        peers.Leader is var leader && leader == node.Facts.Id
            ? SpreadAsync(leader, keys, cancellationToken)
            : peers.CallAsync(
                leader,
                (client, call) => client.SpreadKeysAsync(keys, call),
                ManifestPeers.LeaderLimit,
                cancellationToken
            );

    /// <summary>The leader's side of <see cref="DepositAsync"/>.</summary>
    public async Task SpreadAsync(NodeId sender, SecretKeys keys, CancellationToken cancellationToken)
    {
        peers.DemandLeadership();
        var view = node.View.Current;
        if (keys.HandOver && HoldersIn(view).Contains(sender))
            throw new SecretException("The leader still counts this node as a key holder.");
        _store.Add(keys.Keys);
        var confirmed = await Task.WhenAll(
            HoldersIn(view)
                .Select(async holder =>
                    (
                        holder == view.Self
                        || await peers.TryCallAsync(
                            holder,
                            (client, call) => client.HoldKeysAsync(keys, call),
                            cancellationToken
                        )
                            is not null
                    ) && view.Voters.Contains(holder)
                )
        );
        if (2 * confirmed.Count(it => it) <= view.Voters.Length)
            throw new SecretException(
                "Too few of the flock's voters could store the secret's key. Try again, or see 'crux leader'."
            );
    }

    public void Hold(NodeId sender, SecretKeys keys)
    {
        DemandHolder(sender);
        _store.Add(keys.Keys);
    }

    public SecretKeys Share(NodeId asker, SecretKeyIds wanted)
    {
        DemandHolder(asker);
        return new SecretKeys { Keys = { wanted.Ids.Select(_store.Keys.GetValueOrDefault).OfType<ByteString>() } };
    }

    /// <summary>This node's keys, after it has asked the other holders for those of <paramref name="ids"/> that it lacks.</summary>
    public async Task<IReadOnlyDictionary<ByteString, ByteString>> FetchAsync(
        IEnumerable<ByteString> ids,
        CancellationToken cancellationToken
    )
    {
        var lacking = new SecretKeyIds { Ids = { ids.Where(id => !_store.Keys.ContainsKey(id)) } };
        if (lacking.Ids.Count > 0)
        {
            var others = HoldersIn(node.View.Current).Where(holder => holder != node.Facts.Id);
            var replies = await Task.WhenAll(
                others.Select(holder =>
                    peers.TryCallAsync(
                        holder,
                        (client, call) => client.FetchKeysAsync(lacking, call),
                        cancellationToken
                    )
                )
            );
            _store.Add(replies.SelectMany(reply => reply?.Keys ?? []));
        }
        return _store.Keys;
    }

    private bool IsHolder(NodeId id) => HoldersIn(node.View.Current).Contains(id);

    private void DemandHolder(NodeId id)
    {
        if (!IsHolder(id))
            throw new SecretException("Only the flock's voters exchange the keys of secrets.");
    }

    private async Task SynchronizeAsync(CancellationToken cancellationToken)
    {
        var stored = await info.ListAsync(ManifestKeys.Secrets, cancellationToken);
        var used = stored
            .Entries.Select(entry => SecretCodec.Read(entry.Value.Span)?.KeyId)
            .OfType<ByteString>()
            .ToHashSet();
        try
        {
            var (held, now) = (await FetchAsync(used, cancellationToken), node.Clock.Now());
            _unusedSince = held.Keys.Except(used).ToDictionary(id => id, id => _unusedSince.GetValueOrDefault(id, now));
            _store.Remove(_unusedSince.Where(pair => now - pair.Value > UnusedTime).Select(pair => pair.Key));
            if (_missing.Length == 0)
                Volatile.Write(ref _missingSinceTicks, now.Ticks);
            (_missing, _diskProblem) = ([.. used.Except(held.Keys)], null);
        }
        catch (SecretException problem)
        {
            _diskProblem = problem.Message;
        }
    }

    private async Task HandOverAsync(CancellationToken cancellationToken)
    {
        (_missing, _diskProblem, _unusedSince) = ([], null, []);
        if (_store.Keys is not { Count: > 0 } held)
            return;
        await DepositAsync(new SecretKeys { Keys = { held.Values }, HandOver = true }, cancellationToken);
        if (!IsHolder(node.Facts.Id))
            _store.Remove(held.Keys);
    }

    private async Task FollowViewAsync(CancellationToken stopping)
    {
        HashSet<NodeId> holders = [];
        await foreach (var view in node.View.WatchAsync(stopping))
        {
            if (holders.SetEquals(HoldersIn(view)))
                continue;
            holders = [.. HoldersIn(view)];
            _holdersChanged.Raise();
        }
    }
}
