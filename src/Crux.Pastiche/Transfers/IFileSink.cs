using Crux.Contracts.Files;

namespace Crux.Pastiche.Transfers;

/// <summary>Where the content of a put goes: into this node's cache, or to another node. Unless it is stored, it leaves nothing behind.</summary>
internal interface IFileSink : IDisposable
{
    /// <summary>The checksum, once the content is received.</summary>
    Checksum Sum { get; }

    /// <inheritdoc cref="Cache.IncomingFile.ReceiveAsync"/>
    Task ReceiveAsync(
        Func<Memory<byte>, ValueTask<int>> read,
        IEnumerable<Action<ReadOnlyMemory<byte>>> consumers,
        CancellationToken cancellationToken
    );

    /// <summary>Returns when enough nodes have the file on disk, with their names and the warning if they are too few.</summary>
    /// <param name="started">Gets the replication, if it runs on this node.</param>
    /// <exception cref="IOException">Too few nodes could store it.</exception>
    Task<PutReply> StoreAsync(FileMarks marks, Action<Replication>? started, CancellationToken cancellationToken);
}
