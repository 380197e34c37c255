using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Crux.Node.Bootstrap;
using Crux.Node.Systems;
using Crux.Store.Calls;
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
    private const int MaxCalls = 16;

    private const int MaxMessageBytes = 8 << 20;

    /// <summary>The flock's events announce a seal at once. This look is for an event that was missed.</summary>
    private static readonly TimeSpan SealCheckPeriod = TimeSpan.FromSeconds(5);

    /// <summary>A call gives up this long before its caller's deadline, so that the caller gets the reason.</summary>
    private static readonly TimeSpan AnswerMargin = TimeSpan.FromMilliseconds(750);

    private readonly NodeContext _context;
    private readonly GroupInfoOptions _options;
    private readonly Signal _changed = new(), _sealNews = new();
    private readonly Channel<bool> _calls = Channel.CreateBounded<bool>(MaxCalls);
    private readonly InfoClient _client;
    private volatile InfoSession? _session;
    private int _watches;

    /// <summary>Group info with the default timing.</summary>
    public GroupInfoSystem(NodeContext context)
        : this(context, new GroupInfoOptions())
    {
    }

    /// <summary>Group info with other timing.</summary>
    public GroupInfoSystem(NodeContext context, GroupInfoOptions options) => (_context, _options, _client) = (context, options, new InfoClient(options, context.Clock, _changed));

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [Info.Descriptor];

    /// <inheritdoc/>
    public IEnumerable<string> Warnings => _session?.Warnings ?? [];

    /// <summary>Null while the flock is unsealed.</summary>
    internal InfoSession? Session => _session;

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services) => services.AddSingleton(this).AddGrpc()
        .AddServiceOptions<InfoPeerService>(options => options.MaxReceiveMessageSize = MaxMessageBytes);

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<InfoService>();

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<InfoPeerService>();

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        var reporter = new InfoReporter(_context.Loggers.CreateLogger(InfoReporter.Category));
        _ = FollowEventsAsync(_context.Events.WatchAsync(stopping));
        while (true)
        {
            var uuid = await WhenUuidIsNotAsync(0, stopping);
            using var session = new InfoSession(_context, uuid, _options, reporter, _changed, stopping);
            _session = session;
            _changed.Raise();
            var running = session.RunAsync();
            await Task.WhenAny(running, WhenUuidIsNotAsync(uuid, session.Ended));
            _session = null;
            await session.EndAsync();
            _changed.Raise();
            await running;
            stopping.ThrowIfCancellationRequested();
            reporter.FlockLeft(uuid);
        }
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<Standing> FollowBootAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return Standing.Idle;
        await WhenCreatedAsync(cancellationToken);
        yield return Standing.Done;
    }

    /// <inheritdoc/>
    public Task WhenCreatedAsync(CancellationToken cancellationToken) => WhenBornAsync(cancellationToken);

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
            Conditions = { transaction.Conditions.Select(condition => new Condition { Key = condition.Key, Revision = condition.Revision }) },
            Writes = { transaction.Writes.Select(write => write.Value is null ? new Write { Key = write.Key } : new Write { Key = write.Key, Value = ByteString.CopyFrom(write.Value) }) },
        };
        var reply = await AskAsync(new Request { Commit = command }, cancellationToken);
        return new InfoOutcome(reply.Succeeded, reply.Revision);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<InfoBatch> WatchAsync(string prefix, long afterRevision, CancellationToken cancellationToken) => FollowAsync(prefix, afterRevision, MaxWatches, cancellationToken)
        .Select(batch => new InfoBatch(batch.Revision, [.. batch.Writes.Select(write => new InfoWrite(write.Key, write.HasValue ? write.Value.ToByteArray() : null))]));

    /// <param name="callerDeadline">When the caller stops listening, in UTC.</param>
    internal async Task<Reply> AskAsync(Request request, CancellationToken cancellationToken, DateTime? callerDeadline = null)
    {
        Refuse(request.Commit is { } command ? InfoLimits.FindProblem(command) : request.HasGet ? InfoLimits.FindKeyProblem(request.Get) : InfoLimits.FindPrefixProblem(request.List));
        request.Commit?.Id = ByteString.CopyFrom(Guid.NewGuid().ToByteArray());
        var left = (callerDeadline ?? DateTime.MaxValue) - DateTime.UtcNow;
        var limit = left > _options.CallTimeout + AnswerMargin ? _options.CallTimeout : left > 2 * AnswerMargin ? left - AnswerMargin : AnswerMargin;
        var deadline = _context.Clock.Now() + limit;
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(limit);
        var session = _session;
        try
        {
            if (session?.Births.Birth is null)
            {
                if (await ReadUuidAsync(patience.Token) is { High: 0, Low: 0 })
                    throw new GroupInfoException(InfoFault.NotCreated, "Group info does not exist before the flock is sealed. Run 'crux flock seal'.");
                _sealNews.Raise();
                session = await WhenBornAsync(patience.Token);
            }
            await _calls.Writer.WriteAsync(true, patience.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new GroupInfoException(InfoFault.Unavailable, session?.Births.Birth is null
                ? "The flock is sealed, but this node has not found its group info yet. Try again, or see 'crux status'."
                : "Too many calls are waiting for group info on this node. See 'crux info status'.");
        }
        try
        {
            return await _client.AskAsync(session, request, deadline, cancellationToken);
        }
        finally
        {
            _calls.Reader.TryRead(out _);
        }
    }

    internal async IAsyncEnumerable<Batch> FollowAsync(string prefix, long after, int maxWatches, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Refuse(after < 0 ? "A revision can't be negative." : InfoLimits.FindPrefixProblem(prefix));
        try
        {
            Refuse(Interlocked.Increment(ref _watches) > maxWatches ? $"This node already has {maxWatches} watches on group info. End one, or use another node." : null);
            var session = await WhenBornAsync(cancellationToken);
            while (true)
            {
                var reply = await PollAsync(session, new Request { Changes = new WatchRequest { Prefix = prefix, AfterRevision = after } }, cancellationToken);
                foreach (var batch in reply.Batches)
                    yield return batch;
                after = reply.Revision;
            }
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

    private async Task<Reply> PollAsync(InfoSession session, Request request, CancellationToken cancellationToken)
    {
        while (!session.Ended.IsCancellationRequested)
        {
            try
            {
                return await _client.AskAsync(session, request, _context.Clock.Now() + _options.CallTimeout, cancellationToken);
            }
            catch (GroupInfoException problem) when (problem.Fault == InfoFault.Unavailable)
            {
                // A watch waits for as long as the keepers are away.
            }
        }
        await WhenBornAsync(cancellationToken);
        throw new GroupInfoException(InfoFault.Compacted, "The flock was sealed anew or absorbed, and may have another group info. Run 'crux info list', and watch from its revision.");
    }

    private async Task<InfoSession> WhenBornAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var change = _changed.Next;
            if (_session is { Births.Birth: not null, Ended.IsCancellationRequested: false } session)
                return session;
            await change.WaitAsync(cancellationToken);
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
            await Signal.WaitAsync(news, SealCheckPeriod, _context.Clock, cancellationToken);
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
