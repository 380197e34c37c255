using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;
using static Crux.System.Tests.Consultation;

namespace Crux.System.Tests;

/// <summary>More of what keeps a node away, on real machines: where it stands, who it says it is, and the firewall on this side.</summary>
[Trait("Length", "Long")]
public sealed class DoctorSignTests
{
    [Fact]
    public async Task The_doctor_tells_places_ports_firewalls_and_copies_apart()
    {
        var stopping = TestContext.Current.CancellationToken;
        await using var flock = await LabFlock.CreateAsync(9, stopping);
        var (asker, first, copy, elsewhere, beyond) = (flock.Nodes[0], flock.Nodes[1], flock.Nodes[2], flock.Nodes[5], flock.Nodes[8]);
        // The asker's own firewall lets nothing out to the fifth; the fourth drops all that comes.
        await RulesAsync(asker, "nft add table inet f && nft add chain inet f o '{ type filter hook output priority 0; }' && nft add rule inet f o ip daddr 10.77.0.5 drop", stopping);
        await RulesAsync(flock.Nodes[3], "nft add table inet f && nft add chain inet f i '{ type filter hook input priority 0; policy drop; }'", stopping);
        asker.Start("--range", "10.77.0.0/29");
        first.Start("--range", "10.77.0.0/29");
        elsewhere.Start("--port", "24000", "--range", "10.77.0.0/29");
        beyond.Start("--range", "10.77.0.8/29");
        await flock.WhenWholeAsync([asker, first], LabFlock.Patience, stopping);

        await SaysAsync(asker, "10.77.0.9", "out-of-range", stopping);
        await SaysAsync(asker, "10.77.0.6:24000", "wrong-port", stopping);
        await SaysAsync(asker, "10.77.0.4", "silent", stopping);
        await SaysAsync(asker, "10.77.0.5", "own-firewall", stopping);

        // A member lets datagrams in, and no connection.
        await RulesAsync(first, "nft add table inet f && nft add chain inet f i '{ type filter hook input priority 0; }' && nft add rule inet f i tcp dport 23123 tcp flags syn reject with tcp reset", stopping);
        await SaysAsync(asker, first.Name, "no-tcp", stopping);
        await RulesAsync(first, "nft delete table inet f", stopping);

        // Somebody copies the second machine's disk to the third.
        var copying = flock.Lab.Start("cp", "cp", "-a", first.StateDirectory, copy.StateDirectory);
        Assert.True(await copying.WaitForExitAsync(LabFlock.Patience, stopping) == 0, copying.Story);
        copy.StartAs(first.Name, "--range", "10.77.0.0/29");
        await SaysAsync(copy, "", "put-aside", stopping);
        await SaysAsync(asker, copy.Host.Address.ToString(), "cloned-identity", stopping);
        await SaysAsync(asker, first.Host.Address.ToString(), "member", stopping);
        await SaysAsync(asker, "", "cloned-identity", stopping);
        Assert.Contains((await copy.InsistAsync(it => it.StatusAsync(), stopping)).Warnings, warning => warning.Contains("crux node new-identity", StringComparison.Ordinal));
        Assert.Contains((await first.InsistAsync(it => it.StatusAsync(), stopping)).Warnings, warning => warning.Contains(copy.Host.Address.ToString(), StringComparison.Ordinal));
        var order = copy.Crux("flock", "seal", "--expect", "1", "--operator-key", flock.Lab.Directory.In("lab.operator"));
        Assert.True(await order.WaitForExitAsync(LabFlock.Patience, stopping) == 5 && order.Story.Contains("run the command on a member", StringComparison.Ordinal), order.Story);

        // And does what the doctor says.
        copy.Process.Signal(LabSignal.Kill);
        await copy.Process.WaitForExitAsync(LabFlock.Patience, stopping);
        var renewal = copy.Crux("node", "new-identity", "--state", copy.StateDirectory);
        Assert.True(await renewal.WaitForExitAsync(LabFlock.Patience, stopping) == 0, renewal.Story);
        copy.Start("--range", "10.77.0.0/29");
        await SaysAsync(asker, copy.Host.Address.ToString(), "member", stopping);
    }

    [Theory]
    [InlineData("input", "evicted this node: it did not answer")]
    [InlineData("output", "evicted this node: most of what it sends is lost")]
    public async Task A_node_that_loses_most_on_one_way_says_that_it_was_evicted_until_it_is_well(string way, string why)
    {
        var stopping = TestContext.Current.CancellationToken;
        await using var flock = await LabFlock.CreateAsync(6, stopping);
        foreach (var node in flock.Nodes)
            node.Start();
        await flock.WhenWholeAsync(flock.Nodes, LabFlock.Patience, stopping);
        var sick = flock.Nodes[^1];
        await RulesAsync(sick, $"nft add table inet f && nft add chain inet f i '{{ type filter hook {way} priority 0; }}' && nft add rule inet f i udp dport 23123 numgen random mod 100 '<' 85 drop", stopping);

        // Chance decides when its trial begins, and observers that lag on a busy machine put it off.
        await SaysAsync(sick, "", "evicted", stopping, 3 * LabFlock.Patience);
        var evicted = await sick.StatusAsync();
        Assert.True(evicted!.Outside, evicted.ToString());
        Assert.Contains(evicted.Warnings, warning => warning.Contains(why, StringComparison.Ordinal));

        await RulesAsync(sick, "nft delete table inet f", stopping);
        await SaysAsync(sick, "", "members", stopping);
        await flock.WhenWholeAsync(flock.Nodes, LabFlock.Patience, stopping);
    }

    [Fact]
    public async Task A_member_says_of_a_node_that_stood_still_twice_that_it_is_returning()
    {
        var stopping = TestContext.Current.CancellationToken;
        await using var flock = await LabFlock.StartAsync(4, stopping);
        var (asker, sleeper) = (flock.Nodes[0], flock.Nodes[^1]);

        // The second proof lasts half a minute, and the first is over before anybody can ask.
        for (var time = 0; time < 2; time++)
        {
            await flock.WhenWholeAsync(flock.Nodes, LabFlock.Patience, stopping);
            sleeper.Process.Signal(LabSignal.Stop);
            await flock.WhenWholeAsync([.. flock.Nodes.SkipLast(1)], LabFlock.Patience, stopping);
            sleeper.Process.Signal(LabSignal.Continue);
        }

        await SaysAsync(asker, sleeper.Name, "returning", stopping);
    }

    [Fact]
    public async Task A_member_that_loses_what_it_sends_says_so_and_so_does_one_that_stood_still()
    {
        var stopping = TestContext.Current.CancellationToken;
        await using var flock = await LabFlock.StartAsync(4, stopping);
        var (asker, sick, sleeper) = (flock.Nodes[0], flock.Nodes[1], flock.Nodes[2]);
        foreach (var node in flock.Nodes.Where(node => node != sick))
            await RulesAsync(node, $"nft add table inet f && nft add chain inet f i '{{ type filter hook input priority 0; }}' && nft add rule inet f i ip saddr {sick.Host.Address} udp dport 23123 numgen inc mod 2 0 drop", stopping);

        await TellsAsync(sick, ["doctor"], @"each of the 3 members that it probed\. Of 1\d\d probes to \S+, [4-7]\d were lost on the way there; of its \d+ answers, 0 were lost on the way back", stopping);
        await TellsAsync(asker, ["doctor", sick.Name], @", 0 were lost on the way there; of its 1\d\d answers, [4-7]\d were lost on the way back", stopping);

        sleeper.Process.Signal(LabSignal.Stop);
        await flock.WhenWholeAsync([.. flock.Nodes.Where(node => node != sleeper)], LabFlock.Patience, stopping);
        sleeper.Process.Signal(LabSignal.Continue);
        await TellsAsync(sleeper, ["status"], "This node stalled", stopping);
    }

    private static Task<TimeSpan> TellsAsync(FulcrumHost node, string[] command, string pattern, CancellationToken stopping) => Eventually.HoldsAsync(LabFlock.Patience, async () =>
    {
        var run = node.Crux([.. command, "--json", "--timeout", "10s"]);
        await run.WaitForExitAsync(LabFlock.Patience, stopping);
        return Regex.IsMatch(run.Out, pattern) ? null : $"{run.Story}\n{node.Process.Story}";
    }, stopping);

    private static async Task RulesAsync(FulcrumHost node, string rules, CancellationToken stopping)
    {
        var run = node.Host.Start("nft", "sh", ["-c", rules]);
        Assert.True(await run.WaitForExitAsync(LabFlock.Patience, stopping) == 0, run.Story);
    }
}
