using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests.Healing;

public sealed class RevertMemoryTests
{
    private readonly SimulatedFlock _flock = new(2);

    private IntentSnapshot Intent => _flock.Proctor.Snapshot.Situation.Intent;

    [Fact]
    public void A_reverted_build_is_not_followed_after_its_list_was_deleted_and_applied_again()
    {
        RevertAndDelete();
        Assert.Equal(
            ("web1_2", "web1_1"),
            (Assert.Single(Intent.RevertsOf("web1").Reverted), Intent.RevertsOf("web1").Kept)
        );

        _flock.Apply("run web1 { follow }");
        _flock.Run(30);
        Assert.Equal("1", _flock.Versions);
        Assert.Empty(Intent.Reverts);
        Assert.Equal(["web1_2"], Intent.RevertsOf("web1").Reverted);

        _flock.Publish(SimulatedFlock.Build(3));
        _flock.Run(30);
        Assert.Equal("3", _flock.Versions);
    }

    [Fact]
    public void The_record_of_a_deleted_service_goes_with_its_reverted_builds()
    {
        RevertAndDelete();

        _flock.Write($"{IntentKeys.Muster}mill/web1/web1_2", null);
        _flock.Run(5);

        Assert.Empty(Intent.Reverts);
    }

    private void RevertAndDelete()
    {
        _flock.Apply("run web1 { follow }");
        _flock.RunUntil("done");
        _flock.Publish(SimulatedFlock.Build(2, "crash"));
        _flock.RunUntil("reverted");
        _flock.Commit(
            ListChange.Delete(Intent, "shop").ToTransaction(allowsStop: false, DateTimeOffset.UnixEpoch).Writes
        );
        _flock.Run(10);
        Assert.Empty(Intent.Rollouts);
    }
}
