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
        var nodes = new ConcurrentBag<NodeContext>();
        var backups = new SystemEntry("backups", context =>
        {
            nodes.Add(context);
            return new Crux.Backups.BackupSystem(context);
        });
        await using var flock = new SystemsFlock([
            .. BuiltInSystems.List.Select(entry => entry.Name == backups.Name ? backups : entry),
        ]);
        await flock.StartAsync(2);
        await flock.SealAsync();
        await new Manifests.OperatorShell(flock).RunAsync("lists");
        var leader = nodes.Single(node => node.View.Current.Leader == node.Facts.Id);
        var (reference, write) = await new SystemSecrets(leader, App).SealAsync("the keys", Cancel);
        await leader.Get<IGroupInfo>().CommitAsync(new([], [write]), Cancel);

        var other = new SystemSecrets(nodes.Single(node => node != leader), App);
        var refusal = await Assert.ThrowsAsync<SecretException>(() => other.ReadAsync([reference], Cancel));

        Assert.Contains($"does not get the secrets of {App}", refusal.Message);
        Assert.Equal("the keys", (await new SystemSecrets(leader, App).ReadAsync([reference], Cancel))[reference]);
    }
}
