using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Pastiche.Transfers;

/// <summary>A put that this node has no room for. It passes the content to another node, which makes the copies.</summary>
internal sealed class RelaySink : IFileSink
{
    /// <summary>Nodes that are asked for room. If none has any, the put fails.</summary>
    private const int MaxAsked = 8;

    private readonly CancellationTokenSource _end;
    private readonly AsyncDuplexStreamingCall<PutRequest, PutReply> _call;
    private readonly string _node;
    private readonly long _sizeBytes;

    private RelaySink(Member member, long sizeBytes, FileNetwork network, CancellationToken cancellationToken)
    {
        var client = network.Connect(member);
        _node = member.Name;
        _sizeBytes = sizeBytes;
        _end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _call = client.Relay(
            deadline: network.DeadlineIn(2 * Replication.LimitFor(sizeBytes)),
            cancellationToken: _end.Token
        );
    }

    public Checksum Sum { get; private set; } = Checksum.Empty;

    /// <summary>Null if no other node takes the file, or if the others are too few to hold the copies that a put needs.</summary>
    public static async Task<RelaySink?> TryOpenAsync(
        long sizeBytes,
        FileNetwork network,
        CancellationToken cancellationToken
    )
    {
        var others = FileNetwork
            .LiveMembers(network.View.Current)
            .Where(member => member.Id != network.SelfId)
            .ToList();
        foreach (var member in others.Count < CopyPromise.MinCopies ? [] : others.Shuffle().Take(MaxAsked))
        {
            RelaySink? sink = null;
            try
            {
                sink = new RelaySink(member, sizeBytes, network, cancellationToken);
                await sink.SendAsync(new PutRequest { Header = new HeldFile { SizeBytes = sizeBytes } });
                sink._end.CancelAfter(PasticheLimits.StallLimit);
                await sink.ReadReplyAsync();
                sink._end.CancelAfter(Timeout.InfiniteTimeSpan);
                return sink;
            }
            catch (Exception problem) when (problem is IOException || PasticheFault.IsCallFailure(problem))
            {
                sink?.Dispose();
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
        return null;
    }

    public async Task ReceiveAsync(
        Func<Memory<byte>, ValueTask<int>> read,
        IEnumerable<Action<ReadOnlyMemory<byte>>> consumers,
        CancellationToken cancellationToken
    )
    {
        using var whole = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var readBytes = 0L;
        async ValueTask<int> PassAsync(Memory<byte> buffer)
        {
            var count = await read(buffer[..Math.Min(buffer.Length, PasticheLimits.ChunkBytes)]);
            readBytes += count;
            if (readBytes > _sizeBytes || (count == 0 && readBytes < _sizeBytes))
                throw new InvalidDataException("The content has another size than announced.");
            // The message is serialized before the write returns, so the buffer can be used again.
            if (count > 0)
                await SendAsync(new PutRequest { Data = UnsafeByteOperations.UnsafeWrap(buffer[..count]) });
            return count;
        }
        await BlockPump.RunAsync(PassAsync, [.. consumers, block => whole.AppendData(block.Span)]);
        Sum = Checksum.FromHash(whole.GetHashAndReset());
    }

    public async Task<PutReply> StoreAsync(
        FileMarks marks,
        Action<Replication>? started,
        CancellationToken cancellationToken
    )
    {
        await SendAsync(
            new PutRequest
            {
                Header = new HeldFile { Checksum = Sum.ToString(), Marks = (uint)marks },
            }
        );
        return await ReadReplyAsync();
    }

    public void Dispose()
    {
        _call.Dispose();
        _end.Dispose();
    }

    private async Task SendAsync(PutRequest request)
    {
        try
        {
            _end.CancelAfter(PasticheLimits.StallLimit);
            await _call.RequestStream.WriteAsync(request);
            _end.CancelAfter(Timeout.InfiniteTimeSpan);
        }
        catch (Exception problem) when (PasticheFault.IsCallFailure(problem))
        {
            throw Failed(problem);
        }
    }

    private async Task<PutReply> ReadReplyAsync()
    {
        try
        {
            return await _call.ResponseStream.MoveNext(_end.Token)
                ? _call.ResponseStream.Current
                : throw PasticheFault.Refused("It ended the call.");
        }
        catch (Exception problem) when (PasticheFault.IsCallFailure(problem))
        {
            throw Failed(problem);
        }
    }

    private IOException Failed(Exception problem) =>
        new($"This node has no room for the file, and passed it to {_node}. {PasticheFault.Explain(problem)}");
}
