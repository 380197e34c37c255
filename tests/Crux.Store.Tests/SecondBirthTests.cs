using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Protos;
using Crux.System.Tests.Lab;
using Google.Protobuf;

namespace Crux.Store.Tests;

public sealed class SecondBirthTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_flock_that_had_a_store_never_gets_an_empty_one()
    {
        var options = InfoFlock.Patient;
        await using var flock = new SystemsFlock(
            new SystemEntry("info", context => new GroupInfoSystem(context, options))
        );
        await flock.StartAsync(1);
        await flock.SealAsync();
        await flock.Info(1).PutAsync("a", "one");
        await AbsorbByMistakeAndSealAgainAsync(flock);
        options = options with { CallTimeout = TimeSpan.FromSeconds(1) };

        await flock.CrashAsync(1);
        var births = flock.FolderOf(1, "info-birth");
        Directory.Move(births, $"{births}.away");
        await flock.StartAsync(1);
        await flock.Info(1).WhenWarnedAsync("files of an earlier one");

        await flock.CrashAsync(1);
        Directory.Move($"{births}.away", births);
        Directory.Delete(flock.FolderOf(1, "info"), recursive: true);
        await flock.StartAsync(1);
        await flock.Info(1).WhenWarnedAsync("n1 (no usable log)");
        Assert.Equal(
            InfoFault.Unavailable,
            (await Assert.ThrowsAsync<GroupInfoException>(() => flock.Info(1).PutAsync("a", "two"))).Fault
        );
    }

    private static async Task AbsorbByMistakeAndSealAgainAsync(SystemsFlock flock)
    {
        var watch = flock.Info(1).WatchAsync("", 1, Cancel).FirstAsync(Cancel).AsTask();

        var node = new Operator.OperatorClient(flock.Connect(flock[1]));
        var order = flock.Key.Sign(
            OrderKind.Absorb,
            await node.GetAuthorityAsync(new GetAuthorityRequest(), cancellationToken: Cancel),
            Enumerable.Repeat((byte)7, Id128.SizeBytes).ToArray()
        );
        await node.PlaceOrderAsync(
            new PlaceOrderRequest { Order = ByteString.CopyFrom(order.Raw.Span) },
            cancellationToken: Cancel
        );
        await Eventually.HoldsAsync(
            InfoFlock.Limit,
            () => flock.Info(1).Session is null ? null : "the store is still in use",
            Cancel
        );
        Assert.Equal(
            InfoFault.NotCreated,
            (await Assert.ThrowsAsync<GroupInfoException>(() => flock.Info(1).ReadAsync("a"))).Fault
        );

        await flock.SealAsync();
        Assert.Equal("one", await flock.Info(1).ReadAsync("a"));
        Assert.Equal(InfoFault.Compacted, (await Assert.ThrowsAsync<GroupInfoException>(() => watch)).Fault);
    }
}
