using System.Text;
using System.Text.Json;
using Crux.Cli.Startup;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Cli.Tests.Placement;

public sealed class PsTests
{
    private static string[] LinesOf(Transcript run) => run.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    [Fact]
    public async Task A_large_flock_gets_a_line_for_each_service_and_the_first_instances_in_trouble()
    {
        await using var node = new RecordedProctor(services: 30, instancesEach: 100);
        foreach (var instance in node.State.Instances.Where(it => it is { Name: "s7", Status.Index: >= 30 }))
            instance.State = InstanceStates.Backoff;
        node.State.Instances[^1].OutOfPlace = "where label(ssd)";
        foreach (var service in node.State.Services)
            service.WaitsFor = "db1";

        var run = await node.RunAsync("ps");

        var lines = LinesOf(run);
        Assert.Matches("^s7 +s7_1 +100 +30 +0 +70 +0$", lines.Single(it => it.StartsWith("s7 ")));
        Assert.Contains("3000 instances: 2930 serving, 70 in trouble.", lines);
        Assert.Equal(50, lines.Count(it => it.Contains("backoff")));
        Assert.StartsWith("s7.30 ", lines.First(it => it.Contains("backoff")));
        Assert.Contains("and 20 more in trouble", lines);
        Assert.Contains("s9 has 1 instance out of place", run.Out);
        Assert.Equal(19, lines.Count(it => it.Contains("waits for db1")));
        Assert.Contains("11 more warnings", run.Out);
        Assert.StartsWith("'crux ps --instances' lists all 3000", lines[^1]);
    }

    [Fact]
    public async Task A_private_instance_shows_its_own_address_beside_that_of_its_node()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 2);
        Assert.DoesNotContain("ADDRESS", (await node.RunAsync("ps")).Out);
        node.State.Instances[0].Address = "192.0.2.1";
        node.State.Instances[0].Status.Address = "10.208.0.2";

        var rows = LinesOf(await node.RunAsync("ps"))
            .Select(it => it.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        var json = (await node.RunAsync("ps --json")).Json.GetProperty("instances");

        Assert.Equal(["ADDRESS", "10.208.0.2", "-"], rows.Select(row => row[5]));
        Assert.Equal(
            ["10.208.0.2", ""],
            json.EnumerateArray().Select(it => it.GetProperty("privateAddress").GetString())
        );
        Assert.Equal("192.0.2.1", json[0].GetProperty("address").GetString());
    }

    [Theory]
    [InlineData(200, "ps")]
    [InlineData(201, "ps --instances")]
    [InlineData(201, "ps s0")]
    [InlineData(201, "ps --node n1")]
    public async Task Few_instances_a_name_or_the_flag_give_a_line_for_each_instance(int instances, string line)
    {
        await using var node = new RecordedProctor(services: 1, instances);

        Assert.Equal(instances + 1, LinesOf(await node.RunAsync(line)).Length);
    }

    [Theory]
    [InlineData(150)]
    [InlineData(0)]
    public async Task The_json_is_one_object_with_all_instances_in_order(int instancesEach)
    {
        await using var node = new RecordedProctor(services: 25, instancesEach);
        foreach (var service in node.State.Services)
            service.WaitsFor = "db1";

        var run = await node.RunAsync("ps --json");

        Assert.Single(LinesOf(run));
        Assert.Equal(["instances", "complete", "asleep", "warnings"], run.Json.EnumerateObject().Select(it => it.Name));
        Assert.Equal(
            node.State.Instances.Select(it => it.Status.Id),
            run.Json.GetProperty("instances").EnumerateArray().Select(it => it.GetProperty("id").GetString())
        );
        Assert.True(run.Json.GetProperty("complete").GetBoolean());
        Assert.Equal(25, run.Json.GetProperty("warnings").GetArrayLength());
    }

    [Fact]
    public async Task The_json_is_written_as_it_arrives_and_stays_open_if_the_answer_breaks_off()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 300);
        using var output = new NoticedWriter();
        node.AfterPart = async stop =>
        {
            await output.Written.Task.WaitAsync(stop);
            throw new RpcException(new Status(StatusCode.Aborted, "The scheduler stopped."));
        };
        var terminal = new Terminal
        {
            Out = output,
            Error = TextWriter.Null,
            Variable = _ => null,
        };

        var code = await CruxCommand.RunAsync(
            ["--socket", node.Socket, "--timeout", "60s", "ps", "--json"],
            terminal,
            TestContext.Current.CancellationToken
        );

        var lines = output.ToString().Split('\n');
        Assert.Equal(ExitCode.Refused, code);
        Assert.Contains("s0.99.a", lines[0]);
        Assert.ThrowsAny<JsonException>(() => JsonDocument.Parse(lines[0]));
        Assert.ThrowsAny<JsonException>(() => JsonDocument.Parse(output.ToString()));
        Assert.Contains("\"message\":\"The scheduler stopped. See", lines[1]);
    }

    [Fact]
    public async Task An_answer_that_stalls_times_out()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 300);
        node.AfterPart = stop => Task.Delay(Timeout.Infinite, stop);

        var run = await Transcript.OfAsync("--socket", node.Socket, "--timeout", "1s", "ps", "--json");

        Assert.Equal(ExitCode.Timeout, run.Code);
        Assert.DoesNotContain("\"complete\"", run.Out);
    }

    [Fact]
    public async Task Why_summarizes_a_large_service_and_keeps_all_instances_in_its_json()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 5_000);
        node.State.Instances[4_321].State = InstanceStates.Failed;

        var lines = LinesOf(await node.RunAsync("why s0"));

        Assert.InRange(lines.Length, 5, 15);
        Assert.Contains(lines, line => line.StartsWith("s0.4321 "));
        Assert.Equal(5_000, (await node.RunAsync("why s0 --json")).Json.GetProperty("instances").GetArrayLength());
    }

    [Fact]
    public async Task Logs_name_the_index_to_the_node_and_order_lines_of_one_time_by_index()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 3);

        Assert.Equal(["s0.0 n0 | hello"], LinesOf(await node.RunAsync("logs s0.0")));
        Assert.True(node.LogRequest is { HasIndex: true, Index: 0 });
        Assert.Equal(
            ["s0.0", "s0.1", "s0.2"],
            LinesOf(await node.RunAsync("logs s0")).Select(line => line.Split(' ')[0])
        );
        Assert.False(node.LogRequest.HasIndex);
    }

    private sealed class NoticedWriter : StringWriter
    {
        public TaskCompletionSource Written { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Write(StringBuilder? value)
        {
            base.Write(value);
            if (value?.Length > 0)
                Written.TrySetResult();
        }
    }
}
