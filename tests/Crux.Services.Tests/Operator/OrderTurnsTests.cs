using System.Security.Cryptography;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Services.Operator;

namespace Crux.Services.Tests.Operator;

public sealed class OrderTurnsTests
{
    private static CancellationToken Quit => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Of_two_changes_of_the_same_operators_at_once_one_holds_and_the_other_is_refused()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var desk = new HeldDesk(new P256NodeSigner(key));
        using var turns = new OrderTurns(desk);
        var nobody = OperatorRoster.Empty.ToPayload();

        var first = turns.PlaceAsync(new byte[] { 1 }, nobody, Quit);
        await desk.Arrived.WaitAsync(Quit);
        var second = turns.PlaceAsync(new byte[] { 2 }, nobody, Quit);
        desk.Authority = desk.Authority with { Roster = OperatorRoster.Empty.With(new("alice", 1, OperatorRole.View), out _)! };
        desk.Release();

        Assert.Null(await first);
        Assert.Contains("give the command again", await second, StringComparison.Ordinal);
    }
}
