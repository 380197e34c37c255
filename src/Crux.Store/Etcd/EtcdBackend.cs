using System.Security.Cryptography;
using Crux.Contracts;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Services;
using Crux.Store.Discovery;
using Crux.Store.Storage;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store.Etcd;

/// <summary>Group info in an etcd cluster. <see cref="EtcdRoute"/> says how a node reaches it.</summary>
/// <remarks>A node that has used a store never takes an empty or older one, because that would stop the flock's programs.</remarks>
internal sealed class EtcdBackend : IInfoBackend
{
    /// <summary>One transaction of a restore, within etcd's default limits.</summary>
    private const int RestoreKeys = 100,
        RestoreBytes = 512 << 10;

    private const string Missing =
        "etcd does not hold this flock's current store. Check Crux:Etcd, or move the store there with 'crux info restore FILE'.";

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200),
        ProbePause = TimeSpan.FromSeconds(1);

    private readonly NodeContext _node;
    private readonly ChangeSignal _changed;
    private readonly CancellationTokenSource _ending;
    private readonly EtcdRoute _etcd;
    private readonly EtcdRequests _requests;
    private readonly InfoFiles _files;
    private readonly BirthStore _births;
    private readonly string _root,
        _endpoints;
    private volatile EtcdLayout? _layout;
    private volatile string? _problem;

    public EtcdBackend(
        NodeContext node,
        Id128 uuid,
        EtcdOptions options,
        int maxClients,
        ChangeSignal changed,
        CancellationToken stopping
    )
    {
        (_node, Uuid, _changed, _root, _endpoints) = (
            node,
            uuid,
            changed,
            $"{options.Prefix}{uuid}/v1/",
            string.Join(", ", options.SplitEndpoints())
        );
        _ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Ended = _ending.Token;
        Connection = new EtcdConnection(options);
        _etcd = new EtcdRoute(Connection, node, maxClients);
        _requests = new EtcdRequests(_etcd, node.Clock);
        _files = new InfoFiles(node.FlockDirectory, uuid);
        _births = new BirthStore(_files.BirthPath);
    }

    public Id128 Uuid { get; }

    public CancellationToken Ended { get; }

    public EtcdConnection Connection { get; }

    public string? Absence => _layout is null ? _problem ?? InfoWarnings.NotFound : null;

    public IEnumerable<(string Code, string Text)> Warnings => _problem is { } problem ? [("info-etcd", problem)] : [];

    private ByteString Head => EtcdLayout.HeadOf(_root);

    private bool IsFirstStore => _births is { Birth: null, IsInEtcd: false, IsDamaged: false };

    public StoreStatus Describe() =>
        new()
        {
            Store = _layout?.Birth.Store ?? ByteString.Empty,
            Generation = _births.Generation,
            Etcd = _endpoints,
        };

    public async Task RunAsync()
    {
        try
        {
            for (var failures = 0; ; await Task.Delay(ProbePause, _node.Clock.Time, Ended))
            {
                if (_layout is not null && _problem is null)
                    continue;
                await Task.Delay(Stagger.BackoffOf(_node.View.Current, failures), _node.Clock.Time, Ended);
                await ProbeAsync();
                failures = _problem is null ? 0 : failures + 1;
            }
        }
        catch (OperationCanceledException) when (Ended.IsCancellationRequested)
        {
            // The node stops, or the flock's uuid has changed.
        }
    }

    public Task EndAsync() => _ending.CancelAsync();

    public async Task<Reply> CallAsync(Request request, Instant deadline, CancellationToken cancellationToken)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, Ended);
        patience.CancelAfter(TimeSpan.FromTicks(Math.Max(0, (deadline - _node.Clock.Now()).Ticks)));
        var (isUncertain, problem) = (
            false,
            $"etcd at {_endpoints} did not answer in time. Check that it runs and has a leader."
        );
        for (var layout = _layout; layout is not null && !patience.IsCancellationRequested; )
        {
            EtcdTxn? sent = null;
            try
            {
                sent = request.Commit is { } command
                    ? await _requests.PrepareAsync(layout, command, isUncertain, patience.Token)
                    : null;
                if (
                    await (
                        sent is null
                            ? _requests.ReadAsync(layout, request, patience.Token)
                            : _requests.CommitAsync(layout, sent, patience.Token)
                    ) is
                    { } reply
                )
                    return reply;
                // The store was replaced and has no receipt, so no attempt has taken effect or still can.
                (sent, isUncertain) = (null, false);
                layout = Use(await ReadHeadAsync(patience.Token));
            }
            catch (RpcException refusal) when (EtcdConnection.IsRefusal(refusal) && !isUncertain)
            {
                throw new GroupInfoException(InfoFault.Refused, Connection.Describe(refusal));
            }
            catch (RpcException failure)
            {
                (isUncertain, problem) = (
                    isUncertain || (sent is not null && !EtcdConnection.IsUnsent(failure)),
                    Connection.Describe(failure)
                );
                var pause = RetryPause + Stagger.BackoffOf(_node.View.Current, failures: 0);
                await Task.Delay(pause, _node.Clock.Time, patience.Token)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException)
            {
                isUncertain |= sent is not null;
            }
        }
        cancellationToken.ThrowIfCancellationRequested();
        throw GroupInfoException.Unanswered(request.Commit is not null, isUncertain, _problem = Absence ?? problem);
    }

    public IAsyncEnumerable<Batch> FollowAsync(string prefix, long after, CancellationToken cancellationToken) =>
        _layout is { } layout
            ? new EtcdWatcher(_etcd, layout, prefix, after, _node).ReadAsync(Ended, cancellationToken)
            : AsyncEnumerable.Empty<Batch>();

    public async Task RestoreAsync(
        RestoreOrder order,
        ByteString document,
        IReadOnlyList<Item> items,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var head = await ReadHeadAsync(cancellationToken);
            var next = new EtcdLayout(
                _root,
                new Birth { Store = order.Store, Generation = order.Generation },
                head?.HeadRevision ?? 0
            );
            for (var done = 0; done < items.Count; )
            {
                var part = new EtcdTxn();
                for (
                    var bytes = 0;
                    done < items.Count && part.Success.Count < RestoreKeys && bytes < RestoreBytes;
                    bytes += items[done++].CalculateSize()
                )
                    part.Success.Add(next.Put(items[done].Key, items[done].Value, items[done].Revision));
                await _etcd.TxnAsync(part, cancellationToken);
            }
            if (head is null || head.Birth.Generation < order.Generation)
                await _etcd.TxnAsync(
                    new()
                    {
                        Compare = { next.IsCurrent },
                        Success =
                        {
                            PutHead(next.Birth),
                            new EtcdStep { Delete = next.Earlier },
                        },
                    },
                    cancellationToken
                );
            Use(await ReadHeadAsync(cancellationToken));
        }
        catch (RpcException problem)
        {
            throw new GroupInfoException(
                InfoFault.Indeterminate,
                $"The restore was not confirmed; run it again. {Connection.Describe(problem)}"
            );
        }
    }

    public void Dispose()
    {
        Connection.Dispose();
        _ending.Dispose();
    }

    private EtcdStep PutHead(Birth birth) =>
        new()
        {
            Put = new() { Key = Head, Value = birth.ToByteString() },
        };

    private async Task ProbeAsync()
    {
        try
        {
            if (
                IsFirstStore
                && _node.View.Current.Leader == _node.Facts.Id
                && _node.View.FencedUntil > _node.Clock.Now()
            )
            {
                var birth = new Birth { Store = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(Id128.SizeBytes)) };
                await _etcd.TxnAsync(
                    new() { Compare = { EtcdLayout.IsAt(Head, 0) }, Success = { PutHead(birth) } },
                    Ended
                );
            }
            Use(await ReadHeadAsync(Ended));
        }
        catch (RpcException problem)
        {
            _problem = Connection.Describe(problem);
        }
    }

    private async Task<EtcdLayout?> ReadHeadAsync(CancellationToken cancellationToken) =>
        (await _etcd.TxnAsync(new() { Success = { EtcdLayout.Get(Head) } }, cancellationToken)).Steps[0].Range.Pairs
            is [var head]
            ? new EtcdLayout(_root, Birth.Parser.TryParse(head.Value.Span) ?? new(), head.ModRevision)
            : null;

    /// <summary>Takes the store that the head names, if this node may. If an older answer overtakes a newer one, the next probe corrects it.</summary>
    private EtcdLayout? Use(EtcdLayout? head)
    {
        var usable =
            head is { Birth.Store.Length: Id128.SizeBytes } && _births.TryUseEtcd(head.Birth.Generation) ? head : null;
        if (usable is not null && _births.Save())
            _files.RetireLogs(current: null);
        (_layout, _problem) = (usable, usable is null && !IsFirstStore ? Missing : null);
        _changed.Raise();
        return usable;
    }
}
