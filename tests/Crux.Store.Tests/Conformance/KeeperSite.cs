using Crux.Node.Systems;
using Crux.Node.Tests.Systems;

namespace Crux.Store.Tests.Conformance;

/// <summary>A sealed flock of three that the tests of one class share.</summary>
public class KeeperSite : IAsyncLifetime
{
    public KeeperSite() =>
        Flock = new(new SystemEntry("info", Create)) { Configure = (_, options) => options.Etcd = EtcdOptions };

    internal SystemsFlock Flock { get; }

    /// <summary>That of node 1.</summary>
    internal MonotonicClock Clock { get; private set; } = null!;

    protected virtual EtcdOptions? EtcdOptions => null;

    protected virtual GroupInfoOptions Options => InfoFlock.Patient;

    public async ValueTask InitializeAsync()
    {
        await Flock.StartAsync(3);
        await Flock.SealAsync();
    }

    public virtual async ValueTask DisposeAsync()
    {
        await Flock.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    private GroupInfoSystem Create(NodeContext node)
    {
        if (node.Facts.Name == "n1")
            Clock = node.Clock;
        return new GroupInfoSystem(node, Options);
    }
}
