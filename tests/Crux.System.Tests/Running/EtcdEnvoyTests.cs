using System.Text.Json;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

public sealed class EtcdEnvoyTests
{
    // Prints each key whose write was acknowledged. Eight digits are valid base64.
    private const string Writer = """
        key=10000000
        while :; do for address; do
          key=$((key + 1))
          curl -fs -m 1 --noproxy '*' -o /dev/null -d "{\"key\":\"$key\"}" "http://$address:2379/v3/kv/put" && echo $key
          sleep 0.1
        done; done
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task The_sample_forms_etcd_updates_its_leader_last_moves_a_member_replaces_a_lost_one_and_loses_no_write()
    {
        await using var flock = await RunningFlock.CreateAsync(4);
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["lists"], _ => true);
        var list = File.ReadAllText(Path.Combine(Programs.Root, "samples/etcd-envoy/etcd.khan"));
        await flock.CruxAsync(
            "publish",
            Path.GetDirectoryName(Programs.Built("samples/etcd-envoy", "EtcdEnvoy"))!,
            "--as",
            "etcdenvoy1_1"
        );
        await flock.CruxAsync("apply", flock.Write("etcd.khan", list), "--wait");
        var writer = flock.Asked.Host.Start(
            "writer",
            "sh",
            [flock.Write("writer.sh", Writer), .. flock.Nodes.Select(node => $"{node.Host.Address}")]
        );

        await flock.CruxAsync("secret", "set", "etcd3", "count", "--file", flock.Write("count", "20000"));
        await flock.CruxAsync(
            "apply",
            flock.Write("etcd.khan", list.Replace("10000", "\"${secret.count}\"")),
            "--wait"
        );
        var order = Regex
            .Matches(await flock.CruxAsync("logs", "etcdenvoy1"), "Update m.*")
            .Select(match => match.Value)
            .ToList();
        Assert.Equal(3, order.DistinctBy(line => line.Split(' ')[1]).Count());
        Assert.DoesNotContain("the leader", order[0] + order[1]);

        var left = (await flock.PsAsync("etcd3"))[0].Node;
        await flock.CruxAsync("volume", "move", "etcd3.0.data", "--wait");
        await flock.CruxAsync("volume", "rm", "etcd3.0.data", "--node", left);

        var (leader, members) = (await flock.Flock.LeaderAsync(flock.Asked, Cancel), await flock.PsAsync("etcd3"));
        var lost = members.FindIndex(member => member.Node != leader.Name && member.Node != flock.Asked.Name);
        var victim = flock.Nodes.Single(node => node.Name == members[lost].Node);
        await flock.PowerOffAsync(victim);
        await flock.WhenServingAsync(3, notOn: victim);
        await flock.CruxAsync("volume", "rm", $"etcd3.{lost}.data", "--lost");
        var replacement = (await flock.WhenServingAsync(4, notOn: victim))[lost];

        // From the new member, which has only what the others gave it.
        var acknowledged = writer.Out.Split('\n')[..^1];
        var address = flock.Nodes.Single(node => node.Name == replacement.Node).Host.Address;
        var reader = flock.Asked.Host.Start(
            "reader",
            "curl",
            [
                "-fsS",
                "--noproxy",
                "*",
                "--retry",
                "5",
                "-d",
                """{"key":"AA==","range_end":"AA=="}""",
                $"http://{address}:2379/v3/kv/range",
            ]
        );
        Assert.True(await reader.WaitForExitAsync(RunningFlock.Limit, Cancel) == 0, reader.Story);
        Assert.InRange(acknowledged.Length, 10, int.MaxValue);
        Assert.Empty(
            acknowledged.Except(
                JsonElement
                    .Parse(reader.Out)
                    .GetProperty("kvs")
                    .EnumerateArray()
                    .Select(pair => pair.GetProperty("key").GetString())
            )
        );

        var orphan = flock.Write("idle.khan", "run idle1 {\nexec \"/bin/sleep\" \"7020\"\nenvoy absent1\n}");
        await flock.CruxAsync("apply", orphan);
        await flock.UntilAsync(["why", "idle1"], output =>
            output.Contains("its envoy absent1, which is not connected")
        );
        Assert.Contains("1 of 1 serving", await flock.CruxAsync("apply", orphan, "--force", "--wait"));
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task The_sample_starts_again_after_x0_and_adds_no_member_with_the_data_of_a_removed_one()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["lists"], _ => true);
        var list = File.ReadAllText(Path.Combine(Programs.Root, "samples/etcd-envoy/etcd.khan"));
        await flock.CruxAsync(
            "publish",
            Path.GetDirectoryName(Programs.Built("samples/etcd-envoy", "EtcdEnvoy"))!,
            "--as",
            "etcdenvoy1_1"
        );
        foreach (var count in new[] { "x3", "x0", "x3", "x2" })
            await flock.CruxAsync("apply", flock.Write("etcd.khan", list.Replace("x3", count)), "--wait");

        await flock.CruxAsync("apply", flock.Write("etcd.khan", list));
        await flock.UntilAsync(["why", "etcd3"], output => output.Contains("crux volume rm etcd3.2.data"));
        Assert.Equal(2, (await flock.PsAsync("etcd3")).Count);
    }
}
