using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Gateway;
using Crux.Linux;
using Crux.Machines.Registry;
using Crux.Picket.Discovery;
using Crux.Picket.Dns;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>How plain programs find each other: DNS, templates and <c>uses</c>.</summary>
public sealed class DiscoveryTests
{
    // Its own for each test process, so that the ports can be fixed.
    private static readonly string Host =
        $"127.{128 + (Environment.ProcessId >> 16)}.{(Environment.ProcessId >> 8) & 255}.{Environment.ProcessId & 255}";

    [Fact]
    public async Task Dns_templates_and_uses_follow_the_serving_instances_also_across_a_restart_of_the_daemon()
    {
        var dnsPort = IsIsolated ? 53 : 8653;
        await using var lab = new PicketLab(dns: $"{Host}:{dnsPort}");
        await Task.WhenAll(lab.Flock.StartNodeAsync(1), lab.Flock.StartNodeAsync(2));
        await lab.PicketOf(2).StartAsync(Server("far"), [], Cancel);
        var client = Sleeper("client")
            .WithFile("list", "{{each.sum1.host}}")
            .With(it =>
                it.MergeFrom(
                    new InstanceSpec
                    {
                        ChangeSignal = 0,
                        Listed = { "sum1" },
                        Uses =
                        {
                            new UseSpec { Service = "sum1", Address = $"{Host}:9000" },
                        },
                    }
                )
            );
        using (new Acceptor(IPEndPoint.Parse($"{Host}:9000")))
            await lab.RefusesAsync($"{Host}:9000 is in use", client);
        await Task.WhenAll(lab.RunAsync(client), lab.RunAsync(Sleeper("other")));
        await UntilAsync(async () => (await lab.ShellAsync("client", "cat list")).Length > 0, "the first address");
        var (near, far) = ($"{lab.Context.Facts.Address.ToIPAddress()}", await lab.ShellAsync("client", "cat list"));

        // The server answers only after the client has closed its direction.
        var (send, sum) = (
            $"seq 1000000 | busybox nc {Host} 9000",
            await lab.ShellAsync("client", "seq 1000000 | md5sum")
        );
        Assert.Equal($"{sum} far", await lab.ShellAsync("client", send));
        Assert.Equal(!IsIsolated, (await lab.ShellAsync("other", send)).Contains("far", StringComparison.Ordinal));

        var port = (await lab.RunAsync(Server("near"))).Ports["http"];
        await UntilAsync(async () => await lab.ShellAsync("client", "cat list") == $"{near} {far}", "both addresses");
        Assert.Equal($"{sum} near", await lab.ShellAsync("client", send));
        var dig = $"dig -r @{Host} -p {dnsPort}";
        Assert.Equal(
            $"{near}\n{far}\n{near}\n{far}\n",
            await RunAsync(
                $"{dig} +short SuM1.crux; {dig} +short +tcp +noedns sum1_0.crux; {dig} +short sum1.crux AAAA"
            )
        );
        Assert.Matches(
            $@"^0 1 {port} \w+\._host\.crux\.\n1 1 \d+ \S+\n$",
            await RunAsync($"{dig} +short _sum1._tcp.crux SRV")
        );
        Assert.Equal("fd00::2\n", await RunAsync($"{dig} +short fd{2:x30}._host.crux AAAA"));
        Assert.Matches("(?s)NXDOMAIN.*SOA.*REFUSED", await RunAsync($"{dig} none1.crux; {dig} sum1.test"));
        if (IsIsolated)
        {
            var settings = Path.Combine(lab.Flock.Folder, "resolv.conf");
            await File.WriteAllTextAsync(settings, $"nameserver {Host}\n", Cancel);
            Assert.Matches(
                $@"^{near} +sum1.crux\n{far} +sum1.crux\n$",
                await RunAsync(
                    $"unshare -m sh -c 'mount --bind {settings} /etc/resolv.conf && getent -s dns hosts sum1.crux'"
                )
            );
        }

        await lab.StopAsync("near");
        await UntilAsync(async () => await lab.ShellAsync("client", "cat list") == far, "one address");
        var inode = await lab.ShellAsync("client", "stat -Lc '%i %y' list");
        foreach (var number in new[] { 2, 1 })
        {
            await lab.Flock.CrashAsync(number);
            await lab.Flock.StartNodeAsync(number);
            await UntilAsync(async () => await lab.ShellAsync("client", send) == $"{sum} far", "a new tunnel");
        }
        Assert.Equal(inode, await lab.ShellAsync("client", "stat -Lc '%i %y' list"));

        // Another service takes the port of the one that has ended.
        var farPort = (await lab.ListAsync(2)).Single().Ports["http"];
        await lab.PicketOf(2).StopAsync("far", Cancel);
        await UntilAsync(async () => (await lab.ListAsync(2)).Single().Phase == InstancePhase.Stopped, "the stop");
        var successor = Server("successor").With(it => (it.Instance, it.Ports[0].Number) = ("bank1_0", farPort));
        await lab.PicketOf(2).StartAsync(successor, [], Cancel);
        Assert.DoesNotContain("successor", await lab.ShellAsync("client", send), StringComparison.Ordinal);
        await UntilAsync(async () => await lab.ShellAsync("client", "cat list") == "", "no address");
        Assert.Contains("NXDOMAIN", await RunAsync($"{dig} _sum1._tcp.crux SRV"), StringComparison.Ordinal);
        Assert.DoesNotContain("successor", await lab.ShellAsync("client", send), StringComparison.Ordinal);

        static InstanceSpec Server(string id) =>
            Exec(id, "/bin/busybox", "nc", "-ll", "-p", "{{port.http}}", "-e", "sh", "-c", $"md5sum; echo {id}")
                .WithPort()
                .With(it => it.Instance = "sum1_0");
    }

    [Theory]
    [InlineData(12_345u)]
    [InlineData(0u)]
    public void A_caller_that_has_closed_is_known_while_the_kernel_shows_its_uid_and_never_counts_as_root(uint user)
    {
        Assert.SkipUnless(IsIsolated, "It needs a second uid.");
        using var listener = new TcpListener(IPAddress.Parse(Host), 0);
        listener.Start();
        int port;
        using (new FileUser(user, user))
        using (var caller = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp))
        {
            caller.Connect(listener.LocalEndpoint);
            (caller.Blocking, port) = (false, ((IPEndPoint)caller.LocalEndPoint!).Port);
            // Unread data holds the FIN back, so the test does not depend on speed.
            caller.Send(new byte[16 << 20], SocketFlags.None, out _);
        }
        using var accepted = listener.AcceptSocket();
        var isShown =
            user != 0
            && File.ReadLines("/proc/net/tcp")
                .Any(line =>
                    line.Contains($":{port:X4} ", StringComparison.Ordinal)
                    && line.Contains($" {user} ", StringComparison.Ordinal)
                );
        Assert.SkipWhen(user != 0 && !isShown, "This kernel hides the owner of a closed socket.");
        Assert.Equal(isShown ? user : null, LoopbackUser.Of(accepted));
    }

    [Fact]
    public void An_instance_on_trial_gets_its_share_of_connections_and_is_listed_only_if_nothing_else_serves()
    {
        var (active, trial, random) = (
            Offer(1, 0, TrafficStage.Active),
            Offer(2, 1, TrafficStage.Trial),
            new Random(92)
        );
        var both = new RankedOffers([active, trial], []);
        var route = Routes.Of(
            "",
            "web1",
            new ReeveAnswer(Selector.Parse("web1"), both, 1, StewardPhase.Ready, IsComplete: true, ""),
            default
        );
        Assert.InRange(
            Enumerable
                .Range(0, 4_000)
                .Count(_ => Routes.InOrderOfTrying(route, _ => false, random, () => 0).First().Id == "2"),
            900,
            1_100
        );
        Assert.Equal([active], Offers.Listed(both));
        Assert.Equal([trial], Offers.Listed(new RankedOffers([trial], [])));

        static RankedOffer Offer(uint number, int tier, TrafficStage stage) =>
            new(
                new Staging($"{number}", stage, 0.25).ApplyTo(
                    new()
                    {
                        Node = default,
                        InstanceId = $"{number}",
                        Group = "",
                        Instance = InstanceName.Parse("web1_1"),
                        Address = NetAddress.V4(number, 80),
                        NodeName = "",
                        KeyHash = default,
                        Status = ServiceStatus.Serving,
                    }
                ),
                tier,
                Proximity.Elsewhere,
                "",
                ""
            );
    }

    [Fact]
    public void Any_datagram_gets_no_answer_or_one_that_is_well_formed_and_fits()
    {
        var (random, answer, outcomes) = (new Random(92), new byte[DnsWriter.MaxDatagramBytes], new HashSet<int>());
        NetAddress[][] many =
        [
            [
                .. Enumerable
                    .Range(1, 40)
                    .Select(i => i % 2 == 0 ? NetAddress.V4((uint)i, 80) : new NetAddress(1, (ulong)i, 80)),
            ],
        ];
        string[] labels = ["web1", "_web1", "_tcp", "_host", "_", "0a000001", "a.b", "é", new('x', 63), new('x', 55)];
        for (var round = 0; round < 200_000; round++)
        {
            var name = random
                .GetItems(labels, random.Next(6))
                .Append("crux")
                .SelectMany(label => label.Select(c => (byte)c).Prepend((byte)label.Length));
            byte[] request =
            [
                1,
                2,
                1,
                0,
                0,
                1,
                0,
                0,
                0,
                0,
                0,
                1,
                .. name,
                0,
                0,
                random.GetItems<byte>([1, 6, 28, 33, 255], 1)[0],
                0,
                1,
                0,
                0,
                41,
                4,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
            ];
            for (var changes = random.Next(4); changes > 0; changes--)
                request[random.Next(request.Length)] = (byte)random.Next();
            request = request[..Math.Min(request.Length, random.Next(3 * request.Length))];
            if (DnsQuery.Read(request) is not { } query)
                continue;
            var length = DnsWriter.Write(
                request,
                query,
                query.Service is null ? DnsTargets.Of(query) : new(DnsCode.NoError, many, many),
                answer,
                isDatagram: true
            );
            var at = query.QuestionEnd;
            for (var records = answer[7] + answer[9] + answer[11]; records > 0; records--)
            {
                while (answer[at] is > 0 and < 0xC0)
                    at += answer[at] + 1;
                at += answer[at] == 0 ? 11 : 12;
                at += answer[at - 1];
            }
            Assert.True(
                at == length && length <= Math.Max(512, query.EdnsBytes) && DnsQuery.Read(answer) is null,
                Convert.ToHexString(request)
            );
            outcomes.Add((answer[2] & 2) != 0 ? -1 : (int)query.Code);
        }
        Assert.Equal([-1, 0, 1, 3, 4, 5, 16], outcomes.Order());
    }

    private static async Task<string> RunAsync(string script)
    {
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-c", script]) { RedirectStandardOutput = true })!;
        return await shell.StandardOutput.ReadToEndAsync(Cancel);
    }
}
