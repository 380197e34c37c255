using Crux.Contracts.Files;
using Crux.Store;

namespace Crux.Pastiche;

/// <summary>Lets other systems say which files they need. Register in the system's constructor, so that nothing is evicted before.</summary>
/// <remarks>The callbacks may run on any thread, and before the system that gave them has started.</remarks>
public sealed class FileRetention
{
    private readonly List<Func<IEnumerable<Checksum>>> _local = [];
    private readonly List<Func<CancellationToken, Task<IEnumerable<FileReference>>>> _flockWide = [];

    /// <summary>This node's copies of these files are neither evicted nor removed. The callback is asked before each deletion, and must be quick.</summary>
    public void KeepOnNode(Func<IEnumerable<Checksum>> files) => _local.Add(files);

    /// <summary>These files keep three copies and can't be removed. If the callback throws an <see cref="Grpc.Core.RpcException"/>, every file counts as needed.</summary>
    public void KeepInFlock(Func<CancellationToken, Task<IEnumerable<FileReference>>> files) => _flockWide.Add(files);

    internal bool IsNeededHere(Checksum sum) => _local.Exists(files => files().Contains(sum));

    /// <summary>The owners of each referenced file.</summary>
    public async Task<ILookup<Checksum, string>> ReadOwnersAsync(CancellationToken cancellationToken)
    {
        var references = new List<FileReference>();
        foreach (var files in _flockWide)
        {
            try
            {
                references.AddRange(await files(cancellationToken));
            }
            catch (GroupInfoException problem) when (problem.Fault == InfoFault.NotCreated)
            {
                // An unsealed flock has no records.
            }
        }
        return references.ToLookup(reference => reference.Sum, reference => reference.Owner);
    }
}
