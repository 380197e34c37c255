using Crux.Contracts.Files;
using Crux.Pastiche.Cache;

namespace Crux.Pastiche.Transfers;

/// <summary>A put into this node's cache, from where it is copied.</summary>
internal sealed class LocalSink(IncomingFile file, FileIntake intake) : IFileSink
{
    public Checksum Sum => file.Sum;

    /// <summary>The content, until it is stored.</summary>
    public string TemporaryPath => file.TemporaryPath;

    public Task ReceiveAsync(
        Func<Memory<byte>, ValueTask<int>> read,
        IEnumerable<Action<ReadOnlyMemory<byte>>> consumers,
        CancellationToken cancellationToken
    ) => file.ReceiveAsync(read, consumers, cancellationToken);

    public async Task<PutReply> StoreAsync(
        FileMarks marks,
        Action<Replication>? started,
        CancellationToken cancellationToken
    )
    {
        await file.CommitAsync();
        return await intake.ReplicateAsync(file.Sum, marks, started, cancellationToken);
    }

    public void Dispose() => file.Dispose();
}
