using Grpc.Core;

namespace Crux.Pastiche.Transfers;

/// <summary>Takes one put from a node that has no room for it: the other end of a <see cref="RelaySink"/>.</summary>
internal sealed class RelayReceiver(
    IAsyncStreamReader<PutRequest> requests,
    IServerStreamWriter<PutReply> replies,
    FileIntake intake
)
{
    private HeldFile? _last;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        if ((await NextAsync(stall)).Header is not { SizeBytes: >= 0 and <= PasticheLimits.MaxFileBytes } first)
            throw PasticheFault.Invalid("A relayed put starts with the file's size.");
        try
        {
            using var sink = await intake.OpenHereAsync(first.SizeBytes, cancellationToken);
            await replies.WriteAsync(new PutReply { SendContent = true }, cancellationToken);
            await using (var content = new BlockReader(ReadContentAsync(stall)))
                await sink.ReceiveAsync(content.ReadAsync, [], cancellationToken);
            if (_last?.Checksum != sink.Sum.ToString())
                throw PasticheFault.Refused("The content did not arrive intact.");
            await replies.WriteAsync(
                await sink.StoreAsync((FileMarks)_last.Marks, started: null, cancellationToken),
                cancellationToken
            );
        }
        catch (Exception problem) when (problem is IOException or InvalidDataException)
        {
            throw PasticheFault.Refused(problem.Message);
        }
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadContentAsync(CancellationTokenSource stall)
    {
        while (_last is null)
        {
            var request = await NextAsync(stall);
            _last = request.Header;
            yield return request.Data.Memory;
        }
    }

    private async Task<PutRequest> NextAsync(CancellationTokenSource stall)
    {
        try
        {
            // Longer than the sender waits for its own client.
            stall.CancelAfter(2 * PasticheLimits.StallLimit);
            if (await requests.MoveNext(stall.Token))
                return requests.Current;
        }
        catch (Exception problem) when (problem is IOException or OperationCanceledException)
        {
            // The sender drops the call when its client's upload fails.
        }
        throw PasticheFault.Refused("The content stalled or was cut off, so nothing was stored.");
    }
}
