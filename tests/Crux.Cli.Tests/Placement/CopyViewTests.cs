using Crux.Operations;
using Crux.Operations.Flock;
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
    public void Only_the_node_with_the_only_current_copy_must_stay_on()
    {
        VolumeState[] behind = [VolumeOn("n0", CopyOn("n1", CopyStates.Syncing))];

        Assert.Contains($"only current copy of {Id}", SoleCopies.Judge(behind, IdOf("n0")));
        Assert.Null(SoleCopies.Judge(behind, IdOf("n1")));
        Assert.Null(SoleCopies.Judge([VolumeOn("n0", CopyOn("n1", CopyStates.Current))], IdOf("n0")));
    }

    [Theory]
    [InlineData("n0", 3_000, null)]
    [InlineData("n0", 3_001, "a node that has neither copy")]
    [InlineData("n1", 1, "Leave out --to")]
    [InlineData("n2", 3_001, null)]
    public void A_restore_that_would_fail_on_a_copy_is_refused_before_the_download(
        string node,
        long bytes,
        string? advice
    )
    {
        var replicas = VolumeOn("n0", CopyOn("n1", CopyStates.Current)).Replicas;

        var refusal = CopyRestores.FindRefusal("s0.0", replicas, node, bytes);

        Assert.Equal(advice is null, refusal is null);
        Assert.Contains(advice ?? "", refusal ?? "");
    }

    [Theory]
    [InlineData(CopyStates.Current, true)]
    [InlineData(CopyStates.Behind, true)]
    [InlineData(CopyStates.Away, false)]
    [InlineData(CopyStates.Failed, false)]
    public void A_snapshot_does_not_silently_replace_a_copy_that_may_be_newer(string other, bool isRefused)
    {
        var replicas = VolumeOn("n0", CopyOn("n1", other)).Replicas;
        replicas.Copies[0].State = CopyStates.Away;

        var refusal = CopyRestores.FindBetterCopy("s0.0", replicas) ?? "";

        Assert.Equal(isRefused, refusal.Contains("'crux volume promote s0.0 --node n1'", StringComparison.Ordinal));
    }

    [Fact]
    public void A_list_is_not_done_while_a_volume_lacks_its_copies()
    {
        var wait = new CopyWait { Text = "s0.0 is growing" };
        var state = new PlacementState
        {
            Services =
            {
                new ServiceState { Name = "s0", CopyWait = wait },
            },
        };
        var done = new WaitVerdict(true, "1 of 1 serving");

        Assert.Equal(new WaitVerdict(false, "1 of 1 serving; s0.0 is growing"), done.AwaitCopies(state));
        wait.Stuck = true;
        Assert.Equal("s0.0 is growing.", done.AwaitCopies(state).Problem);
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
