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
        using CruxGroupInfo shop = new("shop4_1", flock[1].SocketPath),
            reserved = new("crux.reeve", flock[1].SocketPath);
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

    [Fact]
    public async Task A_full_application_leaves_room_for_others_and_can_still_replace_and_delete()
    {
        await using var flock = new SystemsFlock(OperatorShell.Systems);
        await flock.StartAsync(1);
        await flock.SealAsync();
        using CruxGroupInfo greedy = new("greedy1_1", flock[1].SocketPath),
            modest = new("modest1_1", flock[1].SocketPath);
        var large = new string('x', 500 << 10);
        for (var key = 0; key < 32; key++)
            await greedy.PutAsync($"{key}", large, Cancel);

        var refusal = await Assert.ThrowsAsync<RpcException>(() => greedy.PutAsync("32", large, Cancel));

        Assert.Equal(StatusCode.InvalidArgument, refusal.StatusCode);
        Assert.Contains("greedy1 has used its 16 MiB", refusal.Message);
        await modest.PutAsync("0", large, Cancel);
        await greedy.PutAsync("0", large.Replace('x', 'y'), Cancel);
        await greedy.DeleteAsync("1", cancellationToken: Cancel);
        await greedy.PutAsync("32", large, Cancel);
    }

    private static async Task DeniedAsync(Task call, string part)
    {
        var problem = await Assert.ThrowsAsync<RpcException>(() => call.WaitAsync(OperatorShell.Limit, Cancel));
        Assert.Equal(StatusCode.PermissionDenied, problem.StatusCode);
        Assert.Contains(part, problem.Message, StringComparison.Ordinal);
    }
}
