using System.Buffers.Binary;
using System.Net;
using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Crux.Services;

namespace Crux.Pastiche.Swarm;

/// <summary>Makes the HTTP requests that <c>PieceServer</c> answers.</summary>
/// <remarks>Thread-safe. A malformed answer is an <see cref="InvalidDataException"/>.</remarks>
internal sealed class PieceClient(IPeers peers, RateLimit rate) : IDisposable
{
    public const string Prefix = "/pastiche/v1";

    /// <summary>Connections to one node; further requests wait. A node takes 16 from another, for all systems.</summary>
    private const int MaxConnections = 8;

    /// <summary>Enough for a state that lists every piece of the largest file.</summary>
    private const int MaxStateBytes = 128 << 10;

    private static readonly TimeSpan IdleLimit = TimeSpan.FromSeconds(15),
        TableLimit = TimeSpan.FromSeconds(15);
    private static readonly HttpRequestOptionsKey<Member> Target = new("member");

    // The URLs say http, because the stream is encrypted and pinned to the node already.
    private readonly Lazy<HttpMessageInvoker> _http = new(() =>
        new(
            new SocketsHttpHandler
            {
                UseProxy = false,
                UseCookies = false,
                AllowAutoRedirect = false,
                ActivityHeadersPropagator = null,
                MaxConnectionsPerServer = MaxConnections,
                MaxResponseDrainSize = 0,
                PooledConnectionIdleTimeout = IdleLimit,
                ConnectTimeout = IPeers.TurnLimit,
                ConnectCallback = async (context, token) =>
                    context.InitialRequestMessage.Options.TryGetValue(Target, out var member)
                        ? await peers.OpenBulkAsync(member, token)
                        : throw new InvalidOperationException("The request names no node."),
            }
        )
    );

    public async Task<PieceTable> GetTableAsync(Member member, Checksum sum, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(TableLimit);
        using var response = await SendAsync(member, sum, "table", limit.Token);
        if (response.StatusCode != HttpStatusCode.OK)
            throw Refusal(response);
        await response.Content.LoadIntoBufferAsync(PieceTable.MaxBytes, limit.Token);
        return PieceTable.Read(await response.Content.ReadAsByteArrayAsync(limit.Token))
            ?? throw new InvalidDataException();
    }

    /// <summary>Waits until this node's bandwidth limit allows the request of a piece.</summary>
    public Task WaitForBandwidthAsync(int bytes, CancellationToken cancellationToken) =>
        rate.WaitAsync(bytes, cancellationToken);

    /// <summary>Asks what a node has, and fills <paramref name="piece"/> if the query names one. Returns null if the node has no table yet.</summary>
    /// <param name="moved">Called when bytes of the piece arrive.</param>
    public async Task<PieceState?> GetAsync(
        Member member,
        Checksum sum,
        string query,
        Memory<byte> piece,
        Action moved,
        CancellationToken cancellationToken
    )
    {
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        stall.CancelAfter(PasticheLimits.StallLimit);
        using var response = await SendAsync(member, sum, $"pieces{query}", stall.Token);
        if (response.StatusCode != HttpStatusCode.OK)
            return response.StatusCode == HttpStatusCode.Accepted ? null : throw Refusal(response);
        var (body, head) = (await response.Content.ReadAsStreamAsync(stall.Token), new byte[sizeof(int)]);
        await body.ReadExactlyAsync(head, stall.Token);
        var state = BinaryPrimitives.ReadInt32BigEndian(head) is >= 0 and <= MaxStateBytes and var length
            ? new byte[length]
            : throw new InvalidDataException();
        await body.ReadExactlyAsync(state, stall.Token);
        while (!piece.IsEmpty)
        {
            piece = piece[
                await body.ReadAtLeastAsync(
                    piece,
                    Math.Min(piece.Length, PasticheLimits.ChunkBytes),
                    cancellationToken: stall.Token
                )..
            ];
            stall.CancelAfter(PasticheLimits.StallLimit);
            moved();
        }
        return PieceState.Parser.ParseFrom(state);
    }

    public void Dispose()
    {
        if (_http.IsValueCreated)
            _http.Value.Dispose();
    }

    private static HttpRequestException Refusal(HttpResponseMessage response) => new(null, null, response.StatusCode);

    private async Task<HttpResponseMessage> SendAsync(
        Member member,
        Checksum sum,
        string resource,
        CancellationToken cancellationToken
    )
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            $"http://n{member.Id}-{member.Incarnation}{Prefix}/{sum.Hex}/{resource}"
        );
        request.Options.Set(Target, member);
        return await _http.Value.SendAsync(request, cancellationToken);
    }
}
