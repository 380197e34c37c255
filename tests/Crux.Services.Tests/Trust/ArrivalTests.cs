using System.Security.Cryptography;
using Crux.Machines.Flock.Keys;
using Crux.Services.Trust;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Services.Tests.Trust;

public sealed class ArrivalTests : IDisposable
{
    private const ulong Lineage = 7;

    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly MemoryGroupStore _store = new();
    private readonly HeldDesk _desk;

    public ArrivalTests()
    {
        _desk = new HeldDesk(new P256NodeSigner(_key));
        _desk.Authority = _desk.Authority with { HasAllOrders = false };
    }

    public void Dispose() => _key.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public async Task A_node_that_crashed_while_it_joined_takes_no_call_until_it_has_all_orders(ulong flockBefore)
    {
        ArrivalRecord.Begin(_store, flockBefore);

        await using (var restarted = Start())
        {
            Assert.True(restarted.Board.Current.IsBlind);
            _desk.Authority = _desk.Authority with { HasAllOrders = true };
            await foreach (var rules in restarted.Board.WatchAsync(TestContext.Current.CancellationToken))
            {
                if (!rules.IsBlind)
                    break;
            }
        }

        _desk.Authority = _desk.Authority with { HasAllOrders = false };
        await using var leaderless = Start();
        Assert.False(leaderless.Board.Current.IsBlind);
    }

    [Fact]
    public async Task A_member_from_before_the_record_serves_at_once()
    {
        await using var upgraded = Start();

        Assert.False(upgraded.Board.Current.IsBlind);
    }

    private TrustDriver Start()
    {
        ArrivalRecord.Begin(_store, Lineage);
        var self = Members.Of("node1", _key);
        var driver = new TrustDriver(
            _store,
            kept: null,
            Lineage,
            [],
            new P256NodeSigner(_key),
            _desk,
            new NoPeers(),
            new StaticView(self.Id, self),
            new RuleBoard(),
            MonotonicClock.System,
            NullLoggerFactory.Instance
        );
        driver.Start();
        return driver;
    }
}
