using System.Security.Cryptography;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Trust;
using Crux.Services.Trust;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Services.Tests.Trust;

public sealed class TrustDriverTests
{
    private static CancellationToken Quit => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Of_two_changes_of_the_same_rules_at_once_one_holds_and_the_other_is_refused()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var root = new P256NodeSigner(key);
        var desk = new HeldDesk(root);
        var self = Members.Of("node1", key);
        await using var driver = new TrustDriver(
            new MemoryGroupStore(), kept: null, 0, [], root, desk, new NoPeers(), new StaticView(self.Id, self), new RuleBoard(), MonotonicClock.System, NullLoggerFactory.Instance);
        driver.Start();

        var first = PlaceAsync(1, "web");
        await desk.Arrived.WaitAsync(Quit);
        var second = PlaceAsync(2, "batch");
        desk.Release();

        Assert.Null(await first);
        Assert.Contains("changed since you looked", await second, StringComparison.Ordinal);
        Assert.Equal("web", Assert.Single(driver.Board.Current.Set.Rules).From.Name);
        Assert.False(driver.Board.Current.IsMissing);

        Task<string?> PlaceAsync(ulong sequence, string caller)
        {
            var change = RuleChange.Add(new(TrustEffect.Allow, new("demo", caller), new("demo", "galumph2"), []));
            var after = RuleSet.Empty.With([change], out _)!;
            var order = OperatorOrder.Sign(OrderKind.Rules, desk.Authority, sequence, sequence, RuleOrder.Write(RuleSet.Empty, after, [change]), root);
            return driver.PlaceAsync(order.Raw, after.Bytes, Quit);
        }
    }
}
