using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Monitoring;

/// <summary>What happens inside an instance reaches an operator on another node.</summary>
public sealed class InstanceTruthTests
{
    private const string Script = """
        #!/bin/sh
        head -c 1048576 /dev/zero | tr '\0' x; echo
        head -c 1048580 /dev/zero | tr '\0' y; echo
        printf 'a\377b\r\n'
        { dd if=/dev/zero of=/dev/null bs=128M count=1; } 2>/dev/null
        printf end
        exec sleep 600

        """;

    private const string List = """
        run odd1 where name == "node2" {
          memory 32MiB
        }
        run count1 where name == "node2" {
          exec "/bin/sh" "-c" "while sleep 0.2; do echo $((n += 1)); done"
        }

        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Long_lines_invalid_text_and_a_killed_child_are_shown()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["lists"], _ => true);
        await flock.CruxAsync("publish", flock.Write("odd.sh", Script), "--as", "odd1_1");
        await flock.CruxAsync("apply", flock.Write("odd.khan", List));
        await flock.UntilAsync(["logs", "odd1", "--tail", "1"], output => output.Contains("| end"));

        var lines = (await flock.CruxAsync("logs", "odd1", "--json"))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonNode.Parse(line)!)
            .ToList();
        var cut = new string('y', 1 << 20) + " [crux: 4 more bytes of this line were cut]";
        Assert.Equal([new string('x', 1 << 20), cut, "a\uFFFDb\r", "end"], lines.Select(line => (string)line["text"]!));
        Assert.Equal([null, null, "Yf9iDQ==", null], lines.Select(line => (string?)line["base64"]));
        Assert.Equal($"odd1.0 node2 | {cut}", (await flock.CruxAsync("logs", "odd1", "--grep", "^y")).TrimEnd());

        var piped = flock.Flock.Lab.Start(
            "pipe",
            "/bin/sh",
            [
                "-c",
                $"{Programs.CruxCli} --socket {flock.Asked.Socket} logs odd1 --tail 2 | od -An -v -tx1 | tr -d '\\n'",
            ]
        );
        Assert.Equal(0, await piped.WaitForExitAsync(RunningFlock.Limit, Cancel));
        Assert.Contains("7c 20 61 ff 62 0d 0a 6f", piped.Out);

        await ShowKillAsync(flock);
        await FollowAcrossRestartAsync(flock);
    }

    private static async Task FollowAcrossRestartAsync(RunningFlock flock)
    {
        var follower = flock.StartCrux("logs", "count1", "--follow", "--tail", "2");
        List<int> Numbers() =>
            [
                .. Regex
                    .Matches(follower.Out, @"\| (\d+)\n")
                    .Select(it => int.Parse(it.Groups[1].Value, CultureInfo.InvariantCulture)),
            ];
        Task ShowsAsync(int count) =>
            Eventually.HoldsAsync(RunningFlock.Limit, () => Numbers().Count >= count ? null : follower.Story, Cancel);
        await ShowsAsync(3);
        flock.Nodes[1].Process.Signal(LabSignal.Kill);
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => follower.Error.Contains("can't be reached") ? null : follower.Story,
            Cancel
        );
        var before = Numbers().Count;
        RunningFlock.Start(flock.Nodes[1]);
        await ShowsAsync(before + 10);
        var numbers = Numbers();
        Assert.Equal(Enumerable.Range(numbers[0], numbers.Count), numbers);
    }

    private static async Task ShowKillAsync(RunningFlock flock)
    {
        flock.Asked = flock.Nodes[1];
        var hasLimits = !(await flock.CruxAsync("status")).Contains("not enforced");
        flock.Asked = flock.Nodes[0];
        if (!hasLimits)
            return;
        await flock.UntilAsync(["ps"], output => output.Contains(" serving ") && output.Contains("out-of-memory kill"));
        Assert.Contains(
            "odd1.0 on node2 had a process killed for lack of memory, first at",
            await flock.CruxAsync("why", "odd1")
        );
        Assert.Contains("\"kind\":\"oom-kill\"", await flock.CruxAsync("ps", "--json"));
        Assert.Contains(
            "odd1.0 on node2 had a process killed for lack of memory.",
            await flock.CruxAsync("events", "odd1")
        );
    }
}
