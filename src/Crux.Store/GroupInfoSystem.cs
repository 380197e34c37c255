using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Crux.Contracts.Info;
using Crux.Node.Bootstrap;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Services.Operator;
using Crux.Store.Apps;
using Crux.Store.Calls;
using Crux.Store.Etcd;
using Crux.Store.Recovery;
using Crux.Store.Wire;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Store;

/// <summary>Group info on one node: a client of the store, and one of its keepers if it is chosen.</summary>
public sealed class GroupInfoSystem : INodeSystem, IGroupInfo
{
    /// <summary>Watches at once on one node; more are refused. Each takes one of the 64 streams of the connection to the leader.</summary>
    public const int MaxWatches = 24;

    /// <summary>Other calls at once from one node; more wait.</summary>
    private const int MaxCalls = 32;

    private const int MaxMessageBytes = 8 << 20;

    /// <summary>The flock's events announce a seal at once. This look is for an event that was missed.</summary>
    private static readonly TimeSpan SealCheckPeriod = TimeSpan.FromSeconds(5);

    /// <summary>A call gives up this long before its caller's deadline, so that the caller gets the reason.</summary>
    private static readonly TimeSpan AnswerMargin = TimeSpan.FromMilliseconds(750);

    private static readonly TimeSpan ExaminationLimit = TimeSpan.FromSeconds(2) + AnswerMargin;

    private readonly NodeContext _context;
    private readonly GroupInfoOptions _options;
    private readonly ChangeSignal _changed = new(),
        _sealNews = new();
    private readonly Channel<bool> _calls = Channel.CreateBounded<bool>(MaxCalls);
    private volatile IInfoBackend? _backend;
    private int _watches;

    /// <summary>Group info with the default timing.</summary>
    public GroupInfoSystem(NodeContext context)
        : this(context, new GroupInfoOptions()) { }

    /// <summary>Group info with other timing.</summary>
    public GroupInfoSystem(NodeContext context, GroupInfoOptions options) =>
        (_context, _options, Restorer, Feed) = (
            context,
            options,
            new RestoreDriver(this, context),
            new AppFeed(this, context.Clock)
        );

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [Info.Descriptor];

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> ProcessServices => [Protos.Apps.GroupInfo.Descriptor];

    /// <inheritdoc/>
    public IEnumerable<string> Warnings => _backend?.Warnings.Select(warning => warning.Text) ?? [];

    /// <summary>The same warnings with their codes.</summary>
    public IEnumerable<Finding> Findings =>
        _backend?.Warnings.Select(warning => InfoFindings.Trouble(warning.Code, warning.Text)) ?? [];

    /// <summary>Null while the flock is unsealed.</summary>
    internal IInfoBackend? Backend => _backend;

    /// <summary>Null also with etcd.</summary>
    internal InfoSession? Session => _backend as InfoSession;

    internal RestoreDriver Restorer { get; }

    internal AppFeed Feed { get; }

    internal AppQuota Quota { get; } = new();

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Finding>> ExamineAsync(CancellationToken cancellationToken)
    {
        try
        {
            return _backend is { } backend
                ? InfoFindings.Of(
                    await GetStatusAsync(DateTime.UtcNow + ExaminationLimit, cancellationToken),
                    backend.Warnings
                )
                : [];
        }
        catch (GroupInfoException problem)
        {
            return problem.Fault == InfoFault.NotCreated
                ? []
                : [InfoFindings.Trouble("info-unavailable", problem.Message)];
        }
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<Finding>> AskOthersAsync(CancellationToken cancellationToken) =>
        KeeperInquiry.RunAsync(this, _context.Orders, cancellationToken);

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) =>
        services
            .AddSingleton(this)
            .AddGrpc()
            .AddServiceOptions<InfoPeerService>(options => options.MaxReceiveMessageSize = MaxMessageBytes);

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<InfoService>();
        routes.MapGrpcService<AppInfoService>();
    }

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<InfoPeerService>();
        if (_context.Options.Etcd is null)
            return;
        routes.MapGrpcService<EtcdRelay.Keys>();
        routes.MapGrpcService<EtcdRelay.Leases>();
        routes.MapGrpcService<EtcdRelay.Watches>();
    }

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        var reporter = new InfoReporter(_context.Loggers.CreateLogger(InfoReporter.Category));
        _ = FollowEventsAsync(_context.Events.WatchAsync(stopping));
        _ = Feed.RunAsync(stopping);
        for (var (uuid, successor) = (default(Id128), default(Birth)); ; )
        {
            if (successor is null)
                uuid = await WhenUuidIsNotAsync(0, stopping);
            using IInfoBackend backend = _context.Options.Etcd is { } etcd
                ? new EtcdBackend(_context, uuid, etcd, _options.MaxEtcdClients, _changed, stopping)
                : new InfoSession(_context, uuid, successor, _options, reporter, _changed, stopping);
            _backend = backend;
            _changed.Raise();
            var running = backend.RunAsync();
            await Task.WhenAny(running, WhenUuidIsNotAsync(uuid, backend.Ended));
            (successor, _backend) = (Session?.Births.Successor, null);
            await backend.EndAsync();
            _changed.Raise();
            await running;
            stopping.ThrowIfCancellationRequested();
            if (successor is null)
                reporter.FlockLeft(uuid);
            else
                reporter.Restored(successor.Generation);
        }
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<Standing> FollowBootAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        yield return Standing.Idle;
        await WhenCreatedAsync(cancellationToken);
        yield return Standing.Done;
    }

    /// <inheritdoc/>
    public Task WhenCreatedAsync(CancellationToken cancellationToken) => WhenReadyAsync(cancellationToken);

    /// <inheritdoc/>
    public async Task<InfoEntry?> GetAsync(string key, CancellationToken cancellationToken) =>
        (await AskAsync(new Request { Get = key }, cancellationToken)).Items.Select(ToEntry).FirstOrDefault();

    /// <inheritdoc/>
    public async Task<InfoListing> ListAsync(string prefix, CancellationToken cancellationToken)
    {
        var reply = await AskAsync(new Request { List = prefix }, cancellationToken);
        return new InfoListing([.. reply.Items.Select(ToEntry)], reply.Revision);
    }

    /// <inheritdoc/>
    public async Task<InfoOutcome> CommitAsync(InfoTransaction transaction, CancellationToken cancellationToken)
    {
        var command = new Command
        {
            Conditions =
            {
                transaction.Conditions.Select(condition => new Condition
                {
                    Key = condition.Key,
                    Revision = condition.Revision,
                }),
            },
            Writes =
            {
                transaction.Writes.Select(write =>
                    write.Value is null
                        ? new Write { Key = write.Key }
                        : new Write { Key = write.Key, Value = ByteString.CopyFrom(write.Value) }
                ),
            },
        };
        var reply = await AskAsync(new Request { Commit = command }, cancellationToken);
        return new InfoOutcome(reply.Succeeded, reply.Revision);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<InfoBatch> WatchAsync(
        string prefix,
        long afterRevision,
        CancellationToken cancellationToken
    ) =>
        FollowAsync(prefix, afterRevision, MaxWatches, cancellationToken)
            .Select(batch => new InfoBatch(
                batch.Revision,
                [
                    .. batch.Writes.Select(write => new InfoWrite(
                        write.Key,
                        write.HasValue ? write.Value.ToByteArray() : null
                    )),
                ]
            ));

    /// <param name="callerDeadline">When the caller stops listening, in UTC.</param>
    internal async Task<Reply> AskAsync(
        Request request,
        CancellationToken cancellationToken,
        DateTime? callerDeadline = null
    )
    {
        Refuse(
            request.Commit is { } command ? InfoLimits.FindProblem(command)
            : request.HasGet ? InfoLimits.FindKeyProblem(request.Get)
            : InfoLimits.FindPrefixProblem(request.List)
        );
        request.Commit?.Id = ByteString.CopyFrom(Guid.NewGuid().ToByteArray());
        var left = (callerDeadline ?? DateTime.MaxValue) - DateTime.UtcNow;
        var limit =
            left > _options.CallTimeout + AnswerMargin ? _options.CallTimeout
            : left > 2 * AnswerMargin ? left - AnswerMargin
            : AnswerMargin;
        var deadline = _context.Clock.Now() + limit;
        while (true)
        {
            var backend = await EnterAsync(deadline, cancellationToken);
            try
            {
                return await backend.CallAsync(request, deadline, cancellationToken);
            }
            catch (GroupInfoException problem)
                when (problem.Fault == InfoFault.Unavailable && backend is InfoSession { Births.Successor: not null })
            {
                // This call is how the node learned of a restore.
            }
            finally
            {
                _calls.Reader.TryRead(out _);
            }
        }
    }

    /// <summary>The leader's view of the store, or what this node knows and why there is no more.</summary>
    internal async Task<StoreStatus> GetStatusAsync(DateTime callerDeadline, CancellationToken cancellationToken)
    {
        StoreStatus answer;
        try
        {
            answer = (await AskAsync(new Request { Status = new() }, cancellationToken, callerDeadline)).Status;
        }
        catch (GroupInfoException problem) when (problem.Fault == InfoFault.Unavailable)
        {
            answer = new StoreStatus { Problem = problem.Message };
        }
        var status = _backend?.Describe() ?? new StoreStatus();
        if (answer.Problem.Length == 0)
            status.Keepers.Clear();
        status.MergeFrom(answer);
        status.Warnings.AddRange(
            Warnings
                .Union(InfoWarnings.OfSize(status.SizeBytes).Select(warning => warning.Text))
                .Except([status.Problem])
        );
        return status;
    }

    internal static GroupInfoException NotSealed() =>
        new(InfoFault.NotCreated, "The store does not exist before the flock is sealed. Run 'crux flock seal'.");

    internal async Task<IInfoBackend> WhenReadyAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var change = _changed.Next;
            if (FindReady() is { } backend)
                return backend;
            await change.WaitAsync(cancellationToken);
        }
    }

    internal async IAsyncEnumerable<Batch> FollowAsync(
        string prefix,
        long after,
        int maxWatches,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        Refuse(after < 0 ? "A revision can't be negative." : InfoLimits.FindPrefixProblem(prefix));
        try
        {
            Refuse(
                Interlocked.Increment(ref _watches) > maxWatches
                    ? $"This node already has {maxWatches} watches on the store. End one, or use another node."
                    : null
            );
            await foreach (
                var batch in (await WhenReadyAsync(cancellationToken)).FollowAsync(prefix, after, cancellationToken)
            )
                yield return batch;
            await WhenReadyAsync(cancellationToken);
            throw new GroupInfoException(
                InfoFault.Compacted,
                "The store was restored, or the flock was sealed anew or absorbed. Run 'crux info list', and watch from its revision."
            );
        }
        finally
        {
            Interlocked.Decrement(ref _watches);
        }
    }

    private static InfoEntry ToEntry(Item item) => new(item.Key, item.Value.Memory, item.Revision);

    private static void Refuse(string? problem)
    {
        if (problem is not null)
            throw new GroupInfoException(InfoFault.Refused, problem);
    }

    private IInfoBackend? FindReady() =>
        _backend is { Absence: null, Ended.IsCancellationRequested: false } backend ? backend : null;

    /// <summary>Waits for the store, and takes one of the places in <see cref="_calls"/>.</summary>
    private async ValueTask<IInfoBackend> EnterAsync(Instant deadline, CancellationToken cancellationToken)
    {
        var backend = FindReady();
        if (backend is not null && _calls.Writer.TryWrite(true))
            return backend;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(TimeSpan.FromTicks(Math.Max(0, (deadline - _context.Clock.Now()).Ticks)));
        try
        {
            if (backend is null)
            {
                if (await ReadUuidAsync(patience.Token) is { High: 0, Low: 0 })
                    throw NotSealed();
                _sealNews.Raise();
                backend = await WhenReadyAsync(patience.Token);
            }
            await _calls.Writer.WriteAsync(true, patience.Token);
            return backend;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new GroupInfoException(
                InfoFault.Unavailable,
                backend is null
                    ? _backend?.Absence ?? InfoWarnings.NotFound
                    : "Too many calls are waiting for the store on this node. See 'crux info status'."
            );
        }
    }

    /// <summary>The flock's uuid, 0 if it is unsealed, or null if the flock is too busy to say.</summary>
    private async Task<Id128?> ReadUuidAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await _context.Orders.GetAuthorityAsync(cancellationToken)).Lineage;
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    private async Task<Id128> WhenUuidIsNotAsync(Id128 known, CancellationToken cancellationToken)
    {
        while (true)
        {
            var news = _sealNews.Next;
            if (await ReadUuidAsync(cancellationToken) is { } uuid && uuid != known)
                return uuid;
            await ChangeSignal.WaitAsync(news, SealCheckPeriod, _context.Clock, cancellationToken);
        }
    }

    private async Task FollowEventsAsync(IAsyncEnumerable<Protos.Event> events)
    {
        await foreach (var happened in events)
        {
            if (happened.Kind is "alarm" or "order")
                _sealNews.Raise();
        }
    }
}
