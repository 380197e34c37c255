using Crux.Contracts.Files;
using Crux.Contracts.Info;
using Crux.Store;

namespace Crux.Pastiche.Hosting;

/// <summary>Records in group info which files the role view may not get: images and folders, which may have a password in them.</summary>
/// <param name="info">Null on a node without a store.</param>
internal sealed class PrivateFileStore(IGroupInfo? info)
{
    /// <summary>Followed by the digits of the checksum. The value is empty.</summary>
    private const string Prefix = "crux/pastiche/v1/private/";

    /// <summary>Call it before any node has the file, because every role can list the checksums.</summary>
    /// <remarks>It also writes an entry that exists: the collector keeps one that is newer than the file's release.</remarks>
    public Task AddAsync(Checksum sum, CancellationToken cancellationToken) =>
        info?.CommitAsync(new([], [new(Prefix + sum.Hex, [])]), cancellationToken) ?? Task.CompletedTask;

    /// <summary>Null if the file is not private.</summary>
    /// <exception cref="GroupInfoException">The store does not answer, so the file may be private.</exception>
    public async Task<InfoEntry?> FindAsync(Checksum sum, CancellationToken cancellationToken)
    {
        try
        {
            return info is null ? null : await info.GetAsync(Prefix + sum.Hex, cancellationToken);
        }
        catch (GroupInfoException problem) when (problem.Fault == InfoFault.NotCreated)
        {
            // An unsealed flock has no records.
            return null;
        }
    }
}
