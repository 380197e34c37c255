namespace Crux.Backups.Storage;

/// <summary>The files of a repository, without any rule about who may change them.</summary>
/// <remarks>Thread-safe. Every failure is an <see cref="IOException"/> or an <see cref="UnauthorizedAccessException"/>.</remarks>
internal interface IRepositoryFiles : IDisposable
{
    /// <summary>The names and sizes of what is in a kind's folder.</summary>
    IAsyncEnumerable<(string Name, long Bytes)> ListAsync(string kind, CancellationToken cancellationToken);

    /// <summary>Null if there is no such file.</summary>
    Task<long?> FindSizeAsync(RepositoryFile file, CancellationToken cancellationToken);

    /// <summary>A stream that starts at the offset, and has at least so many bytes.</summary>
    Task<Stream> OpenAsync(RepositoryFile file, long offset, long count, CancellationToken cancellationToken);

    /// <summary>The file appears whole, and is durable on return.</summary>
    /// <param name="content">It can seek, and is at its start.</param>
    Task SaveAsync(RepositoryFile file, Stream content, Action progressed, CancellationToken cancellationToken);

    Task DeleteAsync(RepositoryFile file, CancellationToken cancellationToken);
}
