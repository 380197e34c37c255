using Crux.Contracts.Files;

namespace Crux.Pastiche;

/// <summary>This node's cache of files named by checksum.</summary>
/// <remarks>Thread-safe.</remarks>
public interface IPastiche
{
    /// <summary>Where other systems say which files must stay.</summary>
    FileRetention Retention { get; }

    /// <summary>
    /// The path of a verified local copy, fetched from other nodes if needed. A cached copy needs no network; a damaged one is dropped and fetched again.
    /// Concurrent calls for one file share one transfer.
    /// </summary>
    /// <exception cref="IOException">No reachable node has the file, or the disk is full; the message says which, and what to do.</exception>
    Task<string> FetchAsync(Checksum sum, CancellationToken cancellationToken);
}
