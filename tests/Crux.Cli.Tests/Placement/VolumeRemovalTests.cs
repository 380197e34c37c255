using Crux.Operations;
using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Scheduling.Volumes;

namespace Crux.Cli.Tests.Placement;

public sealed class VolumeRemovalTests
{
    private const string Id = "db1.0.data";

    private readonly VolumeState _orphan = new()
    {
        Id = Id,
        Node = "n1",
        State = VolumeStates.Orphaned,
        Path = "/data",
    };

    [Fact]
    public void After_a_reinstall_lost_means_the_old_node_and_plain_removal_the_kept_data()
    {
        VolumeState[] volumes =
        [
            new()
            {
                Id = Id,
                Node = "n1",
                State = VolumeStates.Unknown,
            },
            _orphan,
        ];

        Assert.Same(volumes[0], new VolumeRemoval(Id, IsLost: true, UsesOrphan: true).Choose(volumes));
        Assert.Same(_orphan, new VolumeRemoval(Id, "n1").Choose(volumes));
    }

    [Fact]
    public void The_volume_of_a_sleeping_service_is_refused()
    {
        var volume = new VolumeState(_orphan) { State = VolumeStates.Asleep };

        Assert.Contains("only asleep", Assert.Throws<Failure>(() => new VolumeRemoval(Id).Choose([volume])).Message);
    }

    [Fact]
    public void An_orphan_takes_the_place_of_a_removed_volume_only_on_request()
    {
        VolumeState[] volumes =
        [
            new()
            {
                Id = Id,
                Node = "n2",
                State = VolumeStates.Unused,
                Path = "/data",
            },
            _orphan,
        ];

        Assert.Contains("--node", Assert.Throws<Failure>(() => new VolumeRemoval(Id).Choose(volumes)).Message);
        Assert.Contains(
            "n1 has an orphaned copy",
            Assert.Throws<Failure>(() => new VolumeRemoval(Id, "n2").Choose(volumes)).Message
        );
        Assert.Same(volumes[0], new VolumeRemoval(Id, "n2", UsesOrphan: true).Choose(volumes));
        Assert.Same(_orphan, new VolumeRemoval(Id, "n1").Choose(volumes));
    }
}
