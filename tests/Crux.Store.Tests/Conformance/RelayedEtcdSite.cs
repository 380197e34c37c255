namespace Crux.Store.Tests.Conformance;

/// <summary>The same, as in a large flock: only the leader connects to etcd.</summary>
public sealed class RelayedEtcdSite : EtcdSite
{
    protected override GroupInfoOptions Options => base.Options with { MaxEtcdClients = 0 };
}
