using System.Buffers;
using System.Net;
using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Google.Protobuf;

namespace Crux.Pastiche.Swarm;

/// <summary>
/// One attempt to fetch a file from many neighbours at once. It adopts the piece table of the first neighbour that answers,
/// and pulls only from neighbours with the same table, so a false table never gets an honest node blamed for a piece.
/// </summary>
internal sealed class Download : IDisposable
{
    /// <summary>With fewer neighbours than this, each gets several requests at once, so that hashing and receiving overlap.</summary>
    private const int MinRequests = 3;

    private static readonly TimeSpan TablePause = TimeSpan.FromMilliseconds(50),
        MaxTablePause = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly Checksum _sum;
    private readonly bool _isRepair;
    private readonly HashSet<ByteString> _rejectedTables;
    private readonly SwarmContext _node;
    private readonly CancellationTokenSource _ending;
    private readonly SemaphoreSlim _askingForTable = new(1);
    private readonly TaskCompletionSource<(PieceTable Table, Member From)> _adopted = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource<PiecePicker> _opened = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _broken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _startedAt;
    private PartialFile? _file;
    private long _movedAt;
    private int _throttledRequests;

    /// <param name="rejectedTables">The tables of earlier attempts. This attempt adds its own if it fails.</param>
    public Download(
        Checksum sum,
        bool isRepair,
        HashSet<ByteString> rejectedTables,
        SwarmContext node,
        CancellationToken stopping
    )
    {
        (_sum, _isRepair, _rejectedTables, _node) = (sum, isRepair, rejectedTables, node);
        _ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        _startedAt = _movedAt = node.Network.Time.GetTimestamp();
        Neighbours = new NeighbourSet(node.Network.SelfId.ToString(), ExchangeAsync);
    }

    public NeighbourSet Neighbours { get; }

    /// <summary>Null until a table is adopted.</summary>
    public PartialFile? File => _file;

    /// <summary>Whether an attempt with another table might succeed.</summary>
    public bool IsTableInDoubt { get; private set; }

    /// <summary>Whether it waits for its own disk, and not for neighbours.</summary>
    public bool IsBusy =>
        _adopted.Task.IsCompleted && (!_opened.Task.IsCompleted || _file!.DoneBytes == _file.Table.SizeBytes);

    /// <summary>The time since bytes last arrived. Waiting for this node's own bandwidth limit does not count.</summary>
    public TimeSpan Idle =>
        Volatile.Read(ref _throttledRequests) > 0
            ? TimeSpan.Zero
            : _node.Network.Time.GetElapsedTime(Volatile.Read(ref _movedAt));

    private TimeSpan Now => _node.Network.Time.GetElapsedTime(_startedAt);

    /// <summary>Returns whether the file is in the cache now.</summary>
    /// <exception cref="DiskException">This node can't store it.</exception>
    public async Task<bool> RunAsync(IReadOnlyList<Holder> sources)
    {
        Neighbours.Meet(sources);
        var (assembling, searching) = (
            AssembleAsync(_ending.Token),
            new NeighbourSearch(_sum, this, _node).RunAsync(_ending.Token)
        );
        var first = await Task.WhenAny(assembling, searching, _broken.Task);
        await _ending.CancelAsync();
        await Task.WhenAll(assembling, searching, Neighbours.CloseAsync())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        if (assembling.IsCompletedSuccessfully && await assembling)
        {
            await _file!.CommitAsync();
            return true;
        }
        if (_file is not null)
            _rejectedTables.Add(_file.Table.Id);
        return false;
    }

    public void Dispose()
    {
        _file?.Dispose();
        _ending.Dispose();
        _askingForTable.Dispose();
    }

    private void Moved() => Volatile.Write(ref _movedAt, _node.Network.Time.GetTimestamp());

    private T Locked<T>(Func<T> decide)
    {
        lock (_gate)
            return decide();
    }

    private async Task<bool> AssembleAsync(CancellationToken ending)
    {
        var (table, from) = await _adopted.Task.WaitAsync(ending);
        var file = _file = new PartialFile(_sum, table, _node.Store);
        await file.OpenAsync(_node.Space, _isRepair, ending);
        var held = file.Describe(since: 0).Pieces;
        if (held.Count > 0)
            _node.Reporter.Resumed(_sum, held.Count, table.Count);
        Moved();
        _opened.SetResult(new PiecePicker(table.Count, held, Random.Shared));
        if (await file.VerifyAsync(ending))
            return true;
        _node.BadSenders.Add(from.Name, _sum);
        IsTableInDoubt = true;
        return false;
    }

    private async Task<NeighbourSet.Failure?> ExchangeAsync(Holder holder)
    {
        try
        {
            return await _node.Network.ResolveAsync(holder, _ending.Token) is { } member
                ? await PullFromAsync(holder, member)
                : new("It is unreachable.");
        }
        catch (InvalidDataException)
        {
            _node.BadSenders.Add(holder.Name, _sum);
            // The likely cause is a damaged copy, which its holder deletes when it has verified it. The call outlasts the download.
            Task verifying = _node.Lookup.ConfirmAsync(
                holder,
                _sum,
                verify: true,
                FileMarks.None,
                CancellationToken.None
            );
            await verifying.WaitAsync(_ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return new("It sent wrong bytes.", IsFinal: true);
        }
        catch (Exception problem)
            when (problem is HttpRequestException or OperationCanceledException or IOException and not DiskException)
        {
            return _ending.IsCancellationRequested
                ? null
                : new(
                    problem switch
                    {
                        HttpRequestException { StatusCode: HttpStatusCode.NotFound } => "It has no copy.",
                        HttpRequestException { StatusCode: not null } => "It could not read its copy.",
                        IOException => "The transfer broke off.",
                        _ => "It did not answer.",
                    }
                );
        }
        catch (Exception problem)
        {
            _broken.TrySetException(problem);
            return null;
        }
    }

    private async Task<NeighbourSet.Failure> PullFromAsync(Holder holder, Member member)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_ending.Token);
        var state = await WaitForStateAsync(member, end.Token);
        if (_rejectedTables.Contains(state.TableId))
            return new("Its pieces did not make up the file.", IsFinal: true);
        var table = await AdoptTableAsync(member, state, end.Token);
        if (table.Id != state.TableId)
        {
            IsTableInDoubt = true;
            return new("Its piece table differs from that of other nodes.", IsFinal: true);
        }
        var picker = await _opened.Task.WaitAsync(end.Token);
        var lanes = Enumerable
            .Range(0, state.Complete && table.Count > 1 ? MinRequests : 1)
            .Select(lane => PullPiecesAsync(holder, member, state, picker, lane, end.Token))
            .ToList();
        var first = await Task.WhenAny(lanes);
        await end.CancelAsync();
        await Task.WhenAll(lanes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (lanes.Find(lane => lane.Exception?.InnerException is DiskException or InvalidDataException) ?? first);
        return new("It started its own download again.");
    }

    private async Task<PieceState> WaitForStateAsync(Member member, CancellationToken end)
    {
        for (var pause = TablePause; ; pause += pause < MaxTablePause ? TablePause : TimeSpan.Zero)
        {
            if (await _node.Client.GetAsync(member, _sum, "", default, Moved, end) is { } state)
                return state;
            await Task.Delay(pause, _node.Network.Time, end);
        }
    }

    private async Task<PieceTable> AdoptTableAsync(Member member, PieceState state, CancellationToken end)
    {
        await _askingForTable.WaitAsync(end);
        try
        {
            if (!_adopted.Task.IsCompleted)
                _adopted.SetResult(
                    (
                        await _node.Client.GetTableAsync(member, _sum, end) is var table && table.Id == state.TableId
                            ? table
                            : throw new IOException(),
                        member
                    )
                );
            return (await _adopted.Task).Table;
        }
        finally
        {
            _askingForTable.Release();
        }
    }

    /// <summary>Requests one piece after another. Returns if the neighbour's earlier announcements no longer hold.</summary>
    private async Task PullPiecesAsync(
        Holder holder,
        Member member,
        PieceState first,
        PiecePicker picker,
        int lane,
        CancellationToken end
    )
    {
        var source = Locked(() => picker.Add(isNear: member.Rack == _node.Network.Self.Rack));
        try
        {
            var (state, since, askedAt) = ((PieceState?)first, 0, Now);
            while (
                state is not null
                && state.TableId == first.TableId
                && (state.Complete || state.Session == first.Session)
            )
            {
                since += state.Pieces.Count;
                var isSpare = lane > 0 && lane * Neighbours.Count >= MinRequests;
                if (isSpare)
                    break;
                var piece = Locked(() =>
                {
                    picker.Learn(
                        source,
                        [.. state.Pieces],
                        state.Complete,
                        state.HasSuggestion ? state.Suggestion : null
                    );
                    return picker.Pick(source, Now);
                });
                if (piece is null && askedAt + Locked(() => picker.PollPause(source)) - Now is { Ticks: > 0 } pause)
                    await Task.Delay(pause, _node.Network.Time, end);
                askedAt = Now;
                end.ThrowIfCancellationRequested();
                if (piece is not null)
                    state = await PullPieceAsync(holder, member, picker, source, $"?since={since}&piece={piece}", end);
                else if (!state.Complete)
                    state = await _node.Client.GetAsync(member, _sum, $"?since={since}", default, Moved, end);
            }
        }
        finally
        {
            lock (_gate)
                picker.Remove(source);
        }
        // Only the first lane ends the exchange without a failure.
        if (lane > 0)
            await Task.Delay(Timeout.InfiniteTimeSpan, end);
    }

    private async Task<PieceState?> PullPieceAsync(
        Holder holder,
        Member member,
        PiecePicker picker,
        PieceSource source,
        string query,
        CancellationToken end
    )
    {
        var (piece, table) = (source.Requested!.Value, _file!.Table);
        await WaitForBandwidthAsync(table.LengthOf(piece), end);
        using var buffer = MemoryPool<byte>.Shared.Rent(table.LengthOf(piece));
        var bytes = buffer.Memory[..table.LengthOf(piece)];
        var state = await _node.Client.GetAsync(member, _sum, query, bytes, Moved, end);
        if (state?.TableId != table.Id)
            return null;
        if (!table.Matches(piece, bytes.Span))
            throw new InvalidDataException();
        if (Locked(() => picker.Receive(source, Now)))
            _file.Write(piece, bytes);
        Neighbours.Clear(holder);
        return state;
    }

    private async Task WaitForBandwidthAsync(int bytes, CancellationToken end)
    {
        var waiting = _node.Client.WaitForBandwidthAsync(bytes, end);
        if (waiting.IsCompletedSuccessfully)
            return;
        Interlocked.Increment(ref _throttledRequests);
        try
        {
            await waiting;
            Moved();
        }
        finally
        {
            Interlocked.Decrement(ref _throttledRequests);
        }
    }
}
