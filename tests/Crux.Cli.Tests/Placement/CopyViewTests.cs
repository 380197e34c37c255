using Crux.Operations;
using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;
using Google.Protobuf;

namespace Crux.Cli.Tests.Placement;

/// <summary>What the commands make of proctor's answer about a volume with two copies.</summary>
public sealed class CopyViewTests
{
    private const string Id = "s0.0.data";

    [Fact]
    public async Task The_list_of_volumes_shows_each_copy_the_resync_and_the_use()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 1);
        var volume = VolumeOn("n0", CopyOn("n1", CopyStates.Syncing));
        volume.Replicas.Copies[1].OutOfSyncBytes = 1L << 30;
        volume.Replicas.AloneUnixMs = 1_000;
        volume.Replicas.WaitsFor = "the copy on n1 to catch up";
        node.State.Volumes.Add(volume);

        var text = (await node.RunAsync("volume ls")).Out;
        var json = (await node.RunAsync("volume ls --json")).Json.GetProperty("volumes")[0].GetProperty("copies");

        Assert.Matches("s0.0 +n0 current +n1 syncing 75%, 1.0 GiB left +25% of 4.0 GiB", text);
        Assert.Contains(
            "one current copy since 1970-01-01T00:00:01.000Z. It waits for the copy on n1 to catch up.",
            text
        );
        Assert.Equal(1_000, json.GetProperty("usedBytes").GetInt64());
        Assert.Equal("secondary", json.GetProperty("nodes")[1].GetProperty("role").GetString());
    }

    [Fact]
    public async Task A_switchover_is_done_only_when_the_instance_serves_on_the_other_node()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 1);
        var state = node.State;
        state.Instances[0].NodeId = IdOf("n0");
        state.Volumes.Add(VolumeOn("n0", CopyOn("n1", CopyStates.Current)));
        Assert.Equal((false, $"{Id} is switching over to n1"), Judge());

        state.Volumes[0] = VolumeOn("n1", CopyOn("n0", CopyStates.Current));
        Assert.Equal((false, $"{Id} is on n1, where s0 does not serve yet"), Judge());

        state.Instances[0].NodeId = IdOf("n1");
        state.Instances[0].State = InstanceStates.Failed;
        state.Services[0].Ready = 0;
        Assert.Contains("does not stay up on n1", Switchovers.Judge(state, Id, "n1").Problem);

        state.Instances[0].State = InstanceStates.Serving;
        state.Services[0].Ready = 1;
        Assert.Equal((true, $"{Id} is on n1"), Judge());

        (bool, string) Judge()
        {
            var verdict = Switchovers.Judge(state, Id, "n1");
            return (verdict.IsDone, verdict.Progress);
        }
    }

    [Theory]
    [InlineData("n1", "can't be deleted by itself")]
    [InlineData(null, "crux volume promote s0.0.data --node n1")]
    public void Removal_does_not_offer_to_give_up_what_the_other_copy_has(string? node, string part)
    {
        var volume = VolumeOn("n0", CopyOn("n1", CopyStates.Behind));
        volume.State = VolumeStates.Unknown;

        Assert.Contains(part, Assert.Throws<Failure>(() => new VolumeRemoval(Id, node).Choose([volume])).Message);
    }

    private static ByteString IdOf(string node) => ByteString.CopyFromUtf8(node);

    private static CopyState CopyOn(string node, string state) =>
        new()
        {
            NodeId = IdOf(node),
            Node = node,
            State = state,
        };

    private static VolumeState VolumeOn(string node, CopyState secondary) =>
        new()
        {
            Id = Id,
            NodeId = IdOf(node),
            Node = node,
            State = VolumeStates.InUse,
            Replicas = new()
            {
                SizeBytes = 4L << 30,
                TotalBytes = 4_000,
                FreeBytes = 3_000,
                Copies =
                {
                    new CopyState(CopyOn(node, CopyStates.Current)) { Primary = true },
                    secondary,
                },
            },
        };
}
