using System.Runtime.CompilerServices;
using System.Text;
using Crux.Client.Apps;
using Crux.Protos.Apps;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Crux.Client;

/// <summary>An application's own keys in group info, the flock's durable store. Reads and writes are linearizable.</summary>
/// <remarks>
/// Thread-safe; keep one for the process. A failed call throws <see cref="RpcException"/>: <c>PermissionDenied</c> by the trust rules,
/// <c>InvalidArgument</c> over a limit, <c>Unavailable</c> if nothing was done, and <c>Unknown</c> if a write may or may not have happened.
/// </remarks>
public sealed class CruxGroupInfo : IDisposable
{
    /// <summary>The largest value.</summary>
    public const int MaxValueBytes = 512 << 10;

    /// <summary>The node gives up on the store much sooner. This is for a node that hangs.</summary>
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(60);

    private readonly AppLink _link;
    private readonly GrpcChannel _channel;
    private readonly GroupInfo.GroupInfoClient _client;

    /// <summary>Connects at the first call.</summary>
    /// <param name="app">The application's api name. Default: the name that Crux started the process under (<c>CRUX__CLIENTNAME</c>), or else the program's.</param>
    /// <param name="socket">The node's Unix socket. Default: <c>CRUX__SOCKET</c>, or else <see cref="CruxClientOptions.DefaultSocket"/>.</param>
    public CruxGroupInfo(string? app = null, string? socket = null)
    {
        _link = AppLink.Of(null, app, socket);
        _channel = _link.Open();
        _client = new(_channel);
    }

    /// <summary>The entry with this key; null if there is none.</summary>
    public async Task<CruxInfoEntry?> GetAsync(string key, CancellationToken cancellationToken = default) =>
        EntriesOf(await CallAsync(_client.GetAsync, Reading(key), cancellationToken)).FirstOrDefault();

    /// <summary>All entries whose key starts with <paramref name="prefix"/>, in ordinal order, at one revision.</summary>
    public async Task<IReadOnlyList<CruxInfoEntry>> ListAsync(
        string prefix = "",
        CancellationToken cancellationToken = default
    ) => EntriesOf(await CallAsync(_client.ListAsync, Reading(prefix), cancellationToken));

    /// <summary>Sets a key, and returns its new revision.</summary>
    public async Task<long> PutAsync(
        string key,
        ReadOnlyMemory<byte> value,
        CancellationToken cancellationToken = default
    ) => (await CallAsync(_client.PutAsync, Writing(key, value, null), cancellationToken)).Revision;

    /// <summary>Sets a key to a text in UTF-8, and returns its new revision.</summary>
    public Task<long> PutAsync(string key, string value, CancellationToken cancellationToken = default) =>
        PutAsync(key, Encoding.UTF8.GetBytes(value), cancellationToken);

    /// <summary>Sets a key only if it is at <paramref name="revision"/>, and returns whether it was.</summary>
    /// <param name="revision">0 if the key must not exist.</param>
    public async Task<bool> CompareAndSetAsync(
        string key,
        long revision,
        ReadOnlyMemory<byte> value,
        CancellationToken cancellationToken = default
    ) => (await CallAsync(_client.PutAsync, Writing(key, value, revision), cancellationToken)).Succeeded;

    /// <summary>The same with a text in UTF-8.</summary>
    public Task<bool> CompareAndSetAsync(
        string key,
        long revision,
        string value,
        CancellationToken cancellationToken = default
    ) => CompareAndSetAsync(key, revision, Encoding.UTF8.GetBytes(value), cancellationToken);

    /// <summary>Deletes a key if it exists. Returns false only if <paramref name="revision"/> is given and the key is not at it.</summary>
    public async Task<bool> DeleteAsync(
        string key,
        long? revision = null,
        CancellationToken cancellationToken = default
    ) => (await CallAsync(_client.DeleteAsync, Writing(key, default, revision), cancellationToken)).Succeeded;

    /// <summary>
    /// A snapshot of the keys under <paramref name="prefix"/>, then every change in order. It waits while the node or the store is away.
    /// Whenever changes may have been missed, another snapshot comes in their place.
    /// </summary>
    public async IAsyncEnumerable<CruxInfoUpdate> WatchAsync(
        string prefix = "",
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        for (; ; await AppLink.PauseAsync(cancellationToken))
        {
            using var call = _client.Watch(Reading(prefix), cancellationToken: cancellationToken);
            while (await TryReadAsync(call.ResponseStream, cancellationToken) is { } update)
                yield return new CruxInfoUpdate(update.Revision, update.Snapshot, EntriesOf(update), update.Deleted);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _channel.Dispose();

    private static List<CruxInfoEntry> EntriesOf(Pairs pairs) =>
        [.. pairs.Entries.Select(pair => new CruxInfoEntry(pair.Key, pair.Value.Memory, pair.Revision))];

    private ReadRequest Reading(string key) => new() { Name = _link.Name, Key = key };

    private WriteRequest Writing(string key, ReadOnlyMemory<byte> value, long? revision)
    {
        if (value.Length > MaxValueBytes)
            throw new RpcException(
                new Status(
                    StatusCode.InvalidArgument,
                    $"The value of '{key}' has {value.Length} bytes, and the limit is {MaxValueBytes >> 10} KiB."
                )
            );
        var request = new WriteRequest
        {
            Name = _link.Name,
            Key = key,
            Value = ByteString.CopyFrom(value.Span),
        };
        if (revision is not null)
            request.IfRevision = revision.Value;
        return request;
    }

    private async Task<Pairs?> TryReadAsync(IAsyncStreamReader<Pairs> stream, CancellationToken cancellationToken)
    {
        try
        {
            return await stream.MoveNext(cancellationToken) ? stream.Current : null;
        }
        catch (RpcException problem)
        {
            return AppLink.IsFinal(problem)
                ? throw new RpcException(new Status(problem.StatusCode, _link.Describe(problem)))
                : null;
        }
    }

    private async Task<TReply> CallAsync<TRequest, TReply>(
        Func<TRequest, CallOptions, AsyncUnaryCall<TReply>> start,
        TRequest request,
        CancellationToken cancellationToken
    )
    {
        try
        {
            using var call = start(
                request,
                new CallOptions(deadline: DateTime.UtcNow + CallLimit, cancellationToken: cancellationToken)
            );
            return await call;
        }
        catch (Exception problem)
            when (problem is RpcException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            var code = problem switch
            {
                RpcException { Status.DebugException: null } answer => answer.StatusCode,
                RpcException
                {
                    Status.DebugException: HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError }
                } => StatusCode.Unavailable,
                _ => request is WriteRequest ? StatusCode.Unknown : StatusCode.Unavailable,
            };
            throw new RpcException(new Status(code, _link.Describe(problem)));
        }
    }
}
