using Crux.System.Tests.Lab;
using static Crux.System.Tests.Consultation;

namespace Crux.System.Tests;

/// <summary>Machines with two interfaces, without a carrier, or behind a path that drops large packets.</summary>
[Trait("Length", "Long")]
public sealed class OrdinaryNetworkTests
{
    // As in Vagrant: the same address and the default route on every machine's other interface.
    private const string AddNatInterface =
        "echo 0 >/proc/sys/net/ipv4/ip_forward && ip link add nat0 type veth peer name nat1 && ip addr add 10.0.2.15/24 dev nat0"
        + " && ip link set nat0 up && ip link set nat1 up && ip route add default via 10.0.2.2";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Nodes_take_the_address_that_leads_to_their_contact_and_one_that_was_given_the_other_is_told()
    {
        await using var flock = await LabFlock.CreateAsync(3, Cancel);
        var (first, second, wrong) = (flock.Nodes[0], flock.Nodes[1], flock.Nodes[2]);
        foreach (var node in flock.Nodes)
        {
            await RunAsync(node, AddNatInterface);
            node.Start([
                "--contact",
                "10.77.0.2",
                .. node == wrong ? ["--address", "10.0.2.15"] : Array.Empty<string>(),
            ]);
        }
        await SaysAsync(first, "10.77.0.2", "member", Cancel);
        await SaysAsync(second, "10.77.0.1", "member", Cancel);

        await SaysAsync(wrong, "", "wrong-interface", Cancel);
        await SaysAsync(wrong, "10.77.0.2", "wrong-interface", Cancel);
        // A failed neighbour entry is what made other programs' connections fail.
        await RunAsync(wrong, "! ip -4 neigh show dev eth0 | grep -E 'FAILED|INCOMPLETE'");
    }

    [Fact]
    public async Task Nodes_start_without_a_carrier_and_meet_when_it_comes()
    {
        await using var flock = await LabFlock.CreateAsync(2, Cancel);
        foreach (var node in flock.Nodes)
        {
            await node.Host.SetLinkAsync(up: false, Cancel);
            await RunAsync(
                node,
                "until ip link show eth0 | grep -q 'state \\(LOWERLAYER\\)\\?DOWN'; do sleep 0.1; done"
            );
        }
        flock.Nodes[0].Start("--contact", "10.77.0.2");
        flock.Nodes[1].Start("--address", "10.77.0.2");
        foreach (var node in flock.Nodes)
            Assert.Equal(
                $"{node.Host.Address}:23123",
                (await node.InsistAsync(it => it.StatusAsync(), Cancel)).Node.Address
            );

        foreach (var node in flock.Nodes)
            await node.Host.SetLinkAsync(up: true, Cancel);

        await SaysAsync(flock.Nodes[0], "10.77.0.2", "member", Cancel);
    }

    [Fact]
    public async Task The_doctor_finds_a_path_that_drops_large_packets()
    {
        await using var flock = await LabFlock.StartAsync(2, Cancel);
        var (asker, other) = (flock.Nodes[0], flock.Nodes[1]);
        await SaysAsync(asker, other.Name, "member", Cancel);

        await RunAsync(
            asker,
            "nft add table inet f && nft add chain inet f i '{ type filter hook input priority 0; }' && nft add rule inet f i iifname eth0 meta length gt 1480 drop"
        );

        await SaysAsync(asker, other.Name, "large-packets", Cancel);
        await SaysAsync(asker, "", "large-packets", Cancel);
    }

    private static async Task RunAsync(FulcrumHost node, string line)
    {
        var shell = node.Host.Start("sh", "sh", ["-c", line]);
        Assert.True(await shell.WaitForExitAsync(LabFlock.Patience, Cancel) == 0, shell.Story);
    }
}
