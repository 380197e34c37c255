using System.Text.Json.Nodes;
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

    [Fact]
    public async Task Long_lines_invalid_text_and_a_killed_child_are_shown()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        foreach (var node in flock.Nodes)
            node.Start();
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, TestContext.Current.CancellationToken);
        await flock.CruxAsync("flock", "seal", "--expect", "3");
        await flock.UntilAsync(["lists"], _ => true);
        await flock.CruxAsync("publish", flock.Write("odd.sh", Script), "--as", "odd1_1");
        await flock.CruxAsync("apply", flock.Write("odd.khan", "run odd1 where name == \"node2\" {\n  memory 32MiB\n}\n"));
        await flock.UntilAsync(["logs", "odd1", "--tail", "1"], output => output.Contains("| end"));

        var lines = (await flock.CruxAsync("logs", "odd1", "--json")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!).ToList();
        var cut = new string('y', 1 << 20) + " [crux: 4 more bytes of this line were cut]";
        Assert.Equal([new string('x', 1 << 20), cut, "a\uFFFDb\r", "end"], lines.Select(line => (string)line["text"]!));
        Assert.Equal([null, null, "Yf9iDQ==", null], lines.Select(line => (string?)line["base64"]));
        Assert.Equal($"odd1.0 node2 | {cut}", (await flock.CruxAsync("logs", "odd1", "--grep", "^y")).TrimEnd());

        flock.Asked = flock.Nodes[1];
        Assert.SkipWhen((await flock.CruxAsync("status")).Contains("not enforced"), "The rest needs cgroups.");
        flock.Asked = flock.Nodes[0];
        await flock.UntilAsync(["ps"], output => output.Contains(" serving ") && output.Contains("out-of-memory kill"));
        Assert.Contains("odd1.0 on node2 had a process killed for lack of memory, first at", await flock.CruxAsync("why", "odd1"));
        Assert.Contains("\"kind\":\"oom-kill\"", await flock.CruxAsync("ps", "--json"));
        Assert.Contains("odd1.0 on node2 had a process killed for lack of memory.", await flock.CruxAsync("events", "odd1"));
    }
}
