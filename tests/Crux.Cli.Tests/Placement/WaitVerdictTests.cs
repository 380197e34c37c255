using Crux.Operations.Services;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Cli.Tests.Placement;

public sealed class WaitVerdictTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_exit_with_0_fails_the_wait_only_for_a_server(bool isServer)
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 1);
        node.State.Services[0].Server = isServer;
        node.State.Instances[0].State = InstanceStates.Exited;

        var verdict = WaitVerdict.OfServices(node.State, 1);

        Assert.Equal(!isServer, verdict.IsDone);
        Assert.Equal(
            isServer,
            verdict.Problem?.StartsWith("s0.0 on n0 has exited with 0", StringComparison.Ordinal) == true
        );
    }

    [Fact]
    public async Task A_drain_names_the_replacement_that_does_not_serve()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 1);
        var id = new NodeId(0, 1);
        node.State.Drains.Add(new DrainState { NodeId = ByteString.CopyFrom(id.ToArray()), Connected = true });
        node.State.Services[0].Replacement = "s0.0 on n1 keeps crashing: exit code 3";
        const string Cause = "The replacement s0.0 on n1 keeps crashing: exit code 3. See 'crux why s0'.";
        Assert.Equal((null, Cause), (WaitVerdict.OfDrain(node.State, id).Problem, WaitVerdict.Stall(node.State)));

        node.State.Services[0].ReplacementStuck = true;
        Assert.Equal($"s0 keeps running on the node. {Cause}", WaitVerdict.OfDrain(node.State, id).Problem);
    }

    [Fact]
    public async Task A_run_that_can_not_start_is_shown_as_waiting_and_keeps_its_state_in_json()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 0);
        node.State.Services[0].Job = new()
        {
            Record = new()
            {
                Runs =
                {
                    new Intent.JobRun { Number = 1, StartedUnixMs = 1_001 },
                },
            },
        };
        node.State.Services[0].WaitsFor = "1 of db1 to serve";

        Assert.Contains(" waiting ", (await node.RunAsync("jobs")).Out);
        var job = (await node.RunAsync("jobs --json")).Json.GetProperty("jobs")[0];
        Assert.Equal("running", job.GetProperty("runs")[0].GetProperty("state").GetString());
        Assert.Equal("1 of db1 to serve", job.GetProperty("waitsFor").GetString());
    }
}
