using Crux.Node.Systems;

namespace Crux.Store.Tests.Conformance;

/// <summary>The same flock with its group info in etcd.</summary>
public class EtcdSite : KeeperSite
{
    internal EtcdServer Etcd { get; } = new();

    protected override EtcdOptions EtcdOptions => Etcd.Options;

    public override ValueTask DisposeAsync()
    {
        Etcd.Dispose();
        GC.SuppressFinalize(this);
        return base.DisposeAsync();
    }
}
