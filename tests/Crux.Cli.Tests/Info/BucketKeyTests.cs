using System.Collections.Concurrent;
using Crux.Daemon;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Store;
using Crux.Store.Manifests;
using Crux.Store.Secrets;

namespace Crux.Cli.Tests.Info;

public sealed class BucketKeyTests
{
    private const string App = "crux.backup";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_the_leader_gets_the_keys_of_the_backup_target()
    {
        var nodes = new ConcurrentBag<(NodeContext Context, SystemList Systems)>();
        var last = BuiltInSystems.List[^1];
        var spy = new SystemEntry(last.Name, (context, earlier) =>
        {
            nodes.Add((context, earlier));
            return last.Create(context, earlier);
        });
        await using var flock = new SystemsFlock([.. BuiltInSystems.List.SkipLast(1), spy]);
        await flock.StartAsync(2);
        await flock.SealAsync();
        await new Manifests.OperatorShell(flock).RunAsync("lists");
        var leader = nodes.Single(node => node.Context.View.Current.Leader == node.Context.Facts.Id);
        var (reference, write) = await SecretsOf(leader).SealAsync("the keys", Cancel);
        await leader.Systems.Get<IGroupInfo>().CommitAsync(new([], [write]), Cancel);

        var other = SecretsOf(nodes.Single(node => node != leader));
        var refusal = await Assert.ThrowsAsync<SecretException>(() => other.ReadAsync([reference], Cancel));

        Assert.Contains($"does not get the secrets of {App}", refusal.Message);
        Assert.Equal("the keys", (await SecretsOf(leader).ReadAsync([reference], Cancel))[reference]);
    }

    private static SystemSecrets SecretsOf((NodeContext Context, SystemList Systems) node) =>
        new(node.Context, node.Systems.Get<ManifestSystem>(), App);
}
