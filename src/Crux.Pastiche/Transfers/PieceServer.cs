using System.Buffers;
using System.Buffers.Binary;
using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;
using Crux.Pastiche.Swarm;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Win32.SafeHandles;

namespace Crux.Pastiche.Transfers;

/// <summary>Serves pieces to other nodes, from complete copies and from downloads. <c>PieceState</c> in pastiche.proto describes the requests.</summary>
/// <remarks>Thread-safe. It does not hash what it sends: the receiver does, and has a sender of wrong bytes verify its copy.</remarks>
internal sealed class PieceServer(
    FileStore store,
    Verifier verifier,
    Fetcher fetcher,
    FileNetwork network,
    RateLimit rate
)
{
    /// <summary>Requests at once. Another gets status 503, and its sender uses other neighbours.</summary>
    private const int MaxRequests = 256;

    /// <summary>Files whose table and round are in memory. The one that was asked for longest ago makes room.</summary>
    private const int MaxSeeds = 16;

    private const int SliceBytes = 256 << 10;

    /// <summary>After this long without a request, the next one starts a new round of suggestions.</summary>
    private static readonly TimeSpan RoundLimit = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Dictionary<CachedFile, Seed> _seeds = [];
    private int _requests;

    public async Task ServeAsync(HttpContext context)
    {
        try
        {
            if (Interlocked.Increment(ref _requests) > MaxRequests)
                context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            else if (
                !Checksum.TryParse($"{context.Request.RouteValues["sum"]}", out var sum, out _)
                || !await TryAnswerAsync(context, sum)
            )
                context.Response.StatusCode = StatusCodes.Status404NotFound;
        }
        catch (Exception problem) when (problem is IOException or OperationCanceledException)
        {
            context.Abort();
        }
        finally
        {
            Interlocked.Decrement(ref _requests);
        }
    }

    private static int? NumberOf(HttpContext context, string name) =>
        int.TryParse(context.Request.Query[name], out var number) && number >= 0 ? number : null;

    private async Task<bool> TryAnswerAsync(HttpContext context, Checksum sum)
    {
        // In this order, because a download becomes a copy.
        var (download, file) = (fetcher.Find(sum), store.Find(sum));
        if (file is null && download is null)
            return false;
        var (since, piece) = (NumberOf(context, "since"), NumberOf(context, "piece"));
        if (
            since is null
            && context.Connection.ClientCertificate is { } shown
            && network.View.Current.Find(PinnedCertificate.NodeOf(shown)) is { } caller
        )
            download?.Neighbours.Meet([FileNetwork.HolderOf(caller)]);
        var (seed, partial) = file is null ? (null, download!.File) : (SeedOf(file), (PartialFile?)null);
        if ((seed is { Table.IsCompleted: true } ? await seed.Table : partial?.Table) is not { } table)
        {
            context.Response.StatusCode = StatusCodes.Status202Accepted;
            return true;
        }
        if (context.Request.RouteValues["resource"] is "table")
        {
            await context.Response.Body.WriteAsync(table.Raw, context.RequestAborted);
            return true;
        }
        var state = partial?.Describe(since ?? 0) ?? new PieceState { TableId = table.Id, Complete = true };
        if ((since is null || piece is not null) && seed?.Round.Suggest() is { } suggestion)
            state.Suggestion = suggestion;
        if (piece is not { } index)
        {
            await StartAsync(context.Response, state, pieceBytes: 0);
            return true;
        }
        if (index >= table.Count || partial?.Has(index) == false)
            return false;
        using var content = (partial is null ? null : Disk.TryOpen(store.Layout.PartialOf(sum)))
            ?? Disk.TryOpen(store.Layout.FileOf(sum));
        if (
            content is not null
            && await TrySendAsync(context, state, content, PieceTable.OffsetOf(index), table.LengthOf(index))
        )
            return true;
        if (file is not null)
            await verifier.VerifyAsync(file);
        throw new IOException("The piece can't be read.");
    }

    private static async Task StartAsync(HttpResponse response, PieceState state, int pieceBytes)
    {
        var head = new byte[sizeof(int) + state.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(head, head.Length - sizeof(int));
        state.WriteTo(head.AsSpan(sizeof(int)));
        response.ContentLength = head.Length + pieceBytes;
        await response.StartAsync();
        response.BodyWriter.Write(head);
        if (pieceBytes == 0)
            await response.BodyWriter.FlushAsync();
    }

    private async Task<bool> TrySendAsync(
        HttpContext context,
        PieceState state,
        SafeFileHandle content,
        long offset,
        int length
    )
    {
        await StartAsync(context.Response, state, length);
        var writer = context.Response.BodyWriter;
        // Under a limit the turns are short, so that no neighbour waits long enough to give up.
        var sliceBytes = rate.IsLimited ? PasticheLimits.ChunkBytes : SliceBytes;
        for (var sent = 0; sent < length; sent += sliceBytes)
        {
            var count = Math.Min(sliceBytes, length - sent);
            await rate.WaitAsync(count, context.RequestAborted);
            if (!Disk.TryRead(content, writer.GetSpan(count)[..count], offset + sent))
                return false;
            writer.Advance(count);
            await writer.FlushAsync(context.RequestAborted);
        }
        return true;
    }

    private Seed SeedOf(CachedFile file)
    {
        lock (_gate)
        {
            if (
                !_seeds.Remove(file, out var seed)
                || seed.Table.IsFaulted
                || network.Time.GetElapsedTime(seed.AskedAt) > RoundLimit
            )
            {
                var table = store.Hashes.ReadTable(file) is { } stored
                    ? Task.FromResult<PieceTable?>(stored)
                    : verifier.VerifyAsync(file);
                seed = new Seed(table, new SeedRound(PieceTable.CountOf(file.SizeBytes)), 0);
            }
            if (_seeds.Count == MaxSeeds)
                _seeds.Remove(_seeds.MinBy(it => it.Value.AskedAt).Key);
            return _seeds[file] = seed with { AskedAt = network.Time.GetTimestamp() };
        }
    }

    private sealed record Seed(Task<PieceTable?> Table, SeedRound Round, long AskedAt);
}
