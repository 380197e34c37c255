using Crux.Store.Wire;
using Crux.System.Tests.Lab;
using Grpc.Core;

namespace Crux.Bench.Stores;

/// <summary>Three whole daemons with their default settings.</summary>
internal sealed class KeeperCluster(LabFlock flock) : StoreCluster(flock.Nodes.Select(node => node.Socket))
{
    public LabFlock Flock => flock;

    public string KeyPath => flock.Lab.Directory.In("lab.operator");

    public ManifestAdmin.ManifestAdminClient Manifests => new(Channels[0]);

    public override Task PutAsync(int member, string key, CallOptions call) =>
        new Info.InfoClient(Channels[member])
            .CommitAsync(
                new()
                {
                    Writes =
                    {
                        new Write { Key = key, Value = Value },
                    },
                },
                call
            )
            .ResponseAsync;

    public async Task<List<string>> ListKeysAsync(int member, string prefix, CancellationToken cancellationToken)
    {
        List<string> keys = [];
        await RetryAsync(
            async options =>
            {
                using var call = new Info.InfoClient(Channels[member]).List(new() { Key = prefix }, options);
                keys = await call
                    .ResponseStream.ReadAllAsync()
                    .SelectMany(part => part.Items.Select(item => item.Key))
                    .ToListAsync(cancellationToken);
                return true;
            },
            cancellationToken
        );
        return keys;
    }

    protected override LabProcess Launch(int member) => flock.Nodes[member].Start();

    protected override async Task<int?> FindLeaderAsync(CallOptions call)
    {
        var all = await Task.WhenAll(
            Channels.Select(channel => new Info.InfoClient(channel).GetStatusAsync(new(), call).ResponseAsync)
        );
        return all.All(it =>
            it.Problem.Length == 0
            && it.Term == all[0].Term
            && it.Keepers.Count(keeper => keeper is { Behind: 0, Keeper.Learner: false }) == Size
        )
            ? flock
                .Nodes.Index()
                .Single(node => node.Item.Name == all[0].Keepers.Single(it => it.Leads).Keeper.Name)
                .Index
            : null;
    }
}
