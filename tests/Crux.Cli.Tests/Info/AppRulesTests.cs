using Crux.Cli.Tests.Manifests;
using Crux.Client;
using Crux.Node.Tests.Systems;
using Grpc.Core;

namespace Crux.Cli.Tests.Info;

public sealed class AppRulesTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_trust_rules_decide_what_an_application_may_do_in_group_info()
    {
        await using var flock = new SystemsFlock(OperatorShell.Systems);
        await flock.StartAsync(1);
        await flock.SealAsync();
        var crux = new OperatorShell(flock);
        using CruxGroupInfo shop = new("shop4_1", flock[1].SocketPath), reserved = new("crux.reeve", flock[1].SocketPath);
        await shop.PutAsync("motd", "open", Cancel);
        await DeniedAsync(reserved.GetAsync("motd", Cancel), "Crux's own");
        await crux.RunAsync("trust log", "group-info");
        await using var watch = shop.WatchAsync("", Cancel).GetAsyncEnumerator(Cancel);
        Assert.True(await watch.MoveNextAsync());

        await crux.RunAsync("trust allow shop4 group-info Get");

        await DeniedAsync(watch.MoveNextAsync().AsTask(), "crux trust allow shop4 group-info");
        await DeniedAsync(shop.PutAsync("motd", "closed", Cancel), "No rule allows");
        Assert.Equal("open", (await shop.GetAsync("motd", Cancel))?.Text);
    }

    private static async Task DeniedAsync(Task call, string part)
    {
        var problem = await Assert.ThrowsAsync<RpcException>(() => call.WaitAsync(OperatorShell.Limit, Cancel));
        Assert.Equal(StatusCode.PermissionDenied, problem.StatusCode);
        Assert.Contains(part, problem.Message, StringComparison.Ordinal);
    }
}
