namespace Crux.Client.Tests.Protocol;

public sealed class PingTests
{
    [Fact]
    public async Task A_stock_server_is_not_pinged_as_often_as_a_Crux_server()
    {
        await using var node = await LocalNode.StartNewAsync();
        await using var stock = new RawInstance { WarmStatus = "415" };
        await using var own = new RawInstance();
        await stock.RegisterAsync(node);
        await own.RegisterAsync(node);
        await using var channel = CruxChannel.For("streams1", options =>
            (options.Socket, options.KeepAliveDelay) = (node.Socket, TimeSpan.FromSeconds(1))
        );
        await Eventually.True(() => channel.Route.Ready.Count == 2, "connected to both");
        var before = (Own: own.Pings, Stock: stock.Pings);

        await Eventually.True(() => own.Pings >= before.Own + 2, "two pings");

        Assert.Equal(before.Stock, stock.Pings);
    }
}
