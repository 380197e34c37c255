using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Pastiche.Cache;
using Crux.Pastiche.Holders;
using Crux.Pastiche.Transfers;

namespace Crux.Hollow.Nodes;

/// <summary>Reports a cache of empty files to the leader, with pastiche's own code. It transfers nothing.</summary>
internal sealed class HollowFiles(NodeContext node) : INodeSystem, IPastiche
{
    private const int FilesPerNode = 20;

    public FileRetention Retention { get; } = new();

    /// <summary>Makes the cache. A site has as many files as nodes, so each file has as many copies as a node has files.</summary>
    public static void Fill(string directory, int node, int nodes)
    {
        var folder = Directory.CreateDirectory(LayoutOf(directory).Files).FullName;
        for (var file = node; file < node + FilesPerNode; file++)
            File.WriteAllBytes(
                Path.Join(folder, Convert.ToHexStringLower(SHA256.HashData(BitConverter.GetBytes(file % nodes)))),
                []
            );
    }

    public Task<string> FetchAsync(Checksum sum, CancellationToken cancellationToken) =>
        throw new IOException("A hollow node runs only installed programs.");

    public Task RunAsync(CancellationToken stopping)
    {
        var reporter = new PasticheReporter(node.Loggers.CreateLogger(PasticheReporter.Category));
        var store = new FileStore(LayoutOf(node.FlockDirectory), node.Facts.Name, Retention, node.Clock.Time, reporter);
        return new InventoryDriver(store, new HolderTable(), new FileNetwork(node), offers: false).RunAsync(stopping);
    }

    private static CacheLayout LayoutOf(string directory) => new(Path.Join(directory, "pastiche"));
}
