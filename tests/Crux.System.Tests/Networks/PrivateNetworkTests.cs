using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Networks;

/// <summary>One story on three nodes. The instances run on the first two; the third is a client, and can't make namespaces.</summary>
[Trait("Length", "Long")]
public sealed class PrivateNetworkTests
{
    private const string Site = """
        run web1 where name == "node1" {
          image "./nginx"
          network private
          port http = 80 publish 8080
          check http on http
          uses web2 as peer
          uses db1 as db
        }
        run web2 where name == "node1" {
          image "./nginx"
          network private
          port http = 80
          check http on http
          uses web1 as peer
        }
        run db1 where name == "node1" {
          image "./postgres"
          network private
          port sql = 5432
          check tcp on sql
          uses web2 as web
        }
        run far1 where name == "node2" {
          image "./postgres"
          exec "/bin/sh" "-c" "sleep 7100"
          network private
          uses db1 as db
          uses echo1 as "echo.test"
          uses web1 as 127.0.0.1:9080
        }
        run echo1 where name == "node1" {
          exec "/usr/bin/python3" "-uc" "import os; exec(os.environ['CODE'])"
          env CODE = "${manifest.code}"
          network private
          port first = 81
          port second = 82
          port stats = 8125 udp publish 8125
          check tcp on second
        }
        run open1 where name == "node1" {
          exec "/bin/busybox" "httpd" "-f" "-p" "7070"
          port http = 7070
        }
        """;

    // Ports 81 to 83 answer with their number. The UDP port answers with the client's address and its own pid.
    private const string Echo = """
        import socket, threading
        def serve(server):
            while True:
                client = server.accept()[0]
                client.sendall(b'%d\n' % server.getsockname()[1])
                client.close()
        datagrams = socket.socket(type=socket.SOCK_DGRAM)
        datagrams.bind(('', 8125))
        for port in (83, 81, 82):
            threading.Thread(target=serve, args=[socket.create_server(('', port))], daemon=True).start()
        while True:
            client = datagrams.recvfrom(99)[1]
            datagrams.sendto(b'%s %d' % (client[0].encode(), os.getpid()), client)
        """;

    private const string AskUdp = """
        python3 -c "import socket; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('', 5555)); s.settimeout(1); \
        s.sendto(b'?', ('10.77.0.1', 8125)); print(s.recv(99).decode())"
        """;

    private const string Curl = "curl -sS --max-time 3";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Images_run_unchanged_call_each_other_by_name_and_are_closed_to_their_neighbours()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Private networks need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(3);
        var lab = flock.Flock.Lab.Directory;
        var (one, three) = (
            new OperatorShell(flock, flock.Nodes[0], lab.FullName),
            new OperatorShell(flock, flock.Nodes[2], lab.FullName)
        );
        await StartAsync(flock, one);
        DebianImages.Nginx(lab.In("nginx"));
        DebianImages.Postgres(lab.In("postgres"));
        flock.Write("site.khan", Site);
        flock.Write("echo.py", Echo);
        await one.RunAsync("crux manifest set echo1 \"code=$(cat echo.py)\"; crux apply site.khan --wait");

        await CallByNameAsync(one);
        await UsePublishedPortsAsync(one, three);
        await StayOutAsync(flock, one, three);
        await UseLibraryAsync(flock, one, three);
        await SidecarStory.RunAsync(flock, one);
        await SurviveFirewallsAsync(one, three);
        await AskConsentBehindFirewallAsync(flock, one, three);
        await ExplainUnfitNodeAsync(flock, one);
        await LeaveNothingAsync(flock, one, three);
    }

    private static async Task StartAsync(RunningFlock flock, OperatorShell one)
    {
        // As with systemd-resolved, the machine's name server is on its loopback.
        var mount = one.Start("echo nameserver 127.0.0.53 >resolv.conf; mount --bind resolv.conf /etc/resolv.conf");
        Assert.Equal(0, await mount.WaitForExitAsync(RunningFlock.Limit, Cancel));
        flock.Nodes[0].Start("--dns", "127.0.0.53:53", "--consent", flock.Write("consent", ""));
        flock.Nodes[1].Start();
        flock.Nodes[2].Program = flock.Write(
            "confined",
            $"#!/bin/sh\nexec setpriv --bounding-set -net_admin {Programs.Fulcrum} \"$@\"\n"
        );
        flock.Nodes[2].Start();
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        await flock.CruxAsync("flock", "seal", "--expect", "3");
    }

    private static async Task CallByNameAsync(OperatorShell shell)
    {
        Assert.Equal("web2-0\n", await shell.RunAsync("crux exec web1 -- busybox wget -qO- http://127.0.0.1/peer"));
        Assert.Equal("web1-0\n", await shell.RunAsync("crux exec web2 -- busybox wget -qO- http://peer/"));
        Assert.Equal("web2-0\n", await shell.RunAsync("crux exec db1 -- busybox wget -qO- http://web/"));
        Assert.Equal("web1-0\n", await shell.RunAsync("crux exec far1 -- busybox wget -qO- http://127.0.0.1:9080/"));
        Assert.Equal(
            "7\n",
            await shell.RunAsync("crux exec far1 -- psql -Atc 'select 7' postgres://postgres:pear@db/postgres")
        );

        // The database must not take a caller for a local one.
        Assert.Contains(
            "no password supplied",
            await shell.RunAsync("crux exec far1 -- psql -wc 'select 7' -h db -U postgres", 2)
        );
        Assert.Equal(
            "81\n82\n",
            await shell.RunAsync(
                "crux exec far1 -- sh -c 'for p in 81 82 83; do nc echo.test $p </dev/null; done 2>/dev/null; true'"
            )
        );
        shell.Start("exec crux connect web2 --listen 127.0.0.1:9002");
        Assert.Contains("web2-0", await shell.UntilAsync($"{Curl} 127.0.0.1:9002"));
    }

    private static async Task UsePublishedPortsAsync(OperatorShell one, OperatorShell three)
    {
        Assert.Equal("10.77.0.3\n", await three.RunAsync($"{Curl} 10.77.0.1:8080/me"));
        Assert.Equal("web1-0\nweb1-0\n", await one.RunAsync($"{Curl} 127.0.0.1:8080 10.77.0.1:8080"));
        Assert.Equal("web1-0\n", await one.RunAsync("crux exec web1 -- busybox wget -qO- http://10.77.0.1:8080/"));
        Assert.Equal("10.77.0.2\n", await one.RunAsync("crux exec far1 -- busybox wget -qO- http://10.77.0.1:8080/me"));
        Assert.Contains("Address already in use", await one.RunAsync("busybox httpd -f -p 8080", 1));

        // DNS lists a published port only. A plain program reaches the machine's name server by UDP and by TCP.
        var names = await one.RunAsync(
            "crux exec echo1 -- sh -c 'getent hosts web1.crux; dig +short +tcp web1.crux SRV; dig +short web2.crux'"
        );
        Assert.Matches(@"^10\.77\.0\.1 +web1\.crux\n0 1 8080 \S+\n$", names);

        // A client that keeps its port reaches the next instance.
        var before = await three.RunAsync(AskUdp);
        Assert.StartsWith("10.77.0.3 ", before);
        await one.RunAsync("crux restart echo1 --wait");
        Assert.NotEqual(before, await three.RunAsync(AskUdp));
    }

    private static async Task StayOutAsync(RunningFlock flock, OperatorShell one, OperatorShell three)
    {
        var inside = (await one.RunAsync("crux exec db1 -- busybox hostname -i")).Trim();
        var database = $"127.0.0.1:5432 10.77.0.1:5432 169.254.1.1:5432 {inside}:5432";
        flock.Write(
            "shop.khan",
            """
            run near1 where name == "node1" {
              exec "/bin/sleep" "7101"
              network host
            }
            run apart1 where name == "node1" { exec "/bin/sleep" "7102" }
            run shut1 where name == "node1" {
              exec "/bin/sleep" "7104"
              network private
              outbound off
            }
            """
        );
        await one.RunAsync(
            """
            crux node assign node1 pool=shop; crux horde create shop --nodes 'pool == "shop"' --allow host-network
            crux apply shop.khan --horde shop --wait
            """
        );

        Assert.Equal(
            "10.77.0.1:7070\n",
            await one.RunAsync($"crux exec near1 --horde shop -- {Probe($"{database} 10.77.0.1:7070")}")
        );
        var others = "127.0.0.1:7070 10.77.0.1:7070 127.0.0.53:53 10.77.0.1:8080";
        Assert.Equal(
            "10.77.0.1:8080\n",
            await one.RunAsync($"crux exec apart1 --horde shop -- {Probe($"{database} {others}")}")
        );

        // 'outbound off' holds whatever a container with NET_ADMIN does to the rules inside.
        var pid = (await flock.PsAsync("shop--shut1"))[0].Pid;
        Assert.Equal(
            "",
            await one.RunAsync(
                $"nsenter -t {pid} --net nft flush ruleset; nsenter -t {pid} --net {Probe("10.77.0.1:8080 10.77.0.2:23123")}"
            )
        );

        // The node routes for nobody else, although its interface now forwards.
        await one.RunAsync(
            "ip link add side type veth peer name far; ip address add 10.99.0.1/24 dev side; ip link set side up; ip link set far up"
        );
        await three.RunAsync("ip route add 10.208.0.0/12 via 10.77.0.1; ip route add 10.99.0.0/24 via 10.77.0.1");
        Assert.Equal("", await three.RunAsync(Probe($"{inside}:5432 10.99.0.2:80")));
        Assert.Equal(
            "0\n",
            await one.RunAsync(
                "ip neighbour show dev side | grep 10.99 || true; cat /proc/sys/net/ipv4/ip_forward; ip link delete side"
            )
        );
    }

    private static async Task UseLibraryAsync(RunningFlock flock, OperatorShell one, OperatorShell three)
    {
        var load = Path.GetDirectoryName(Programs.Load);
        flock.Write(
            "library.khan",
            """
            run galumph2 where name == "node1" {
              args "serve" "--name" "inside"
              network private
            }
            """
        );
        await one.RunAsync($"crux publish {load} --as galumph2_1; crux apply library.khan --wait");
        const string Call = "call --socket $CRUX__SOCKET --calls 1 --selector";
        Assert.Contains("galumph2_1@inside", await three.RunAsync($"{Programs.Load} {Call} galumph2_1 | tail -n 1"));

        // From inside: itself by its published port, and a service on its node's own network.
        var neighbour = new LoadServer(flock.Nodes[0], "galumph2_9");
        var client = $"$DOTNET_ROOT/dotnet $CRUX_ARTIFACT_DIR/{Path.GetFileName(Programs.Load)}.dll {Call}";
        Assert.Contains(
            "galumph2_1@inside",
            await one.RunAsync($"crux exec galumph2 -- sh -c '{client} galumph2_1 | tail -n 1'")
        );
        await one.UntilAsync(
            $"crux exec galumph2 -- sh -c '{client} galumph2_9 | tail -n 1' | grep -F '{neighbour.Listed}'"
        );
        await one.RunAsync("crux delete library --wait");
    }

    private static async Task SurviveFirewallsAsync(OperatorShell one, OperatorShell three)
    {
        await one.RunAsync("nft flush ruleset");
        await three.UntilAsync($"{Curl} 10.77.0.1:8080");

        await one.RunAsync(
            "nft 'add table ip filter; add chain ip filter FORWARD { type filter hook forward priority 0; policy drop; }'"
        );
        var theirs = await one.RunAsync("nft list table ip filter");
        Assert.Equal(
            "7\n",
            await one.RunAsync("crux exec far1 -- psql -Atc 'select 7' postgres://postgres:pear@db/postgres")
        );
        await three.RunAsync($"{Curl} 10.77.0.1:8080", 28);
        var finding = await one.UntilAsync(
            "crux doctor 2>&1 | tr -s ' \n' ' ' | grep 'drops connections to published ports'"
        );
        Assert.Contains("the chain FORWARD of the table ip filter", finding);
        Assert.Equal(theirs, await one.RunAsync("nft list table ip filter"));

        // The rules of the manual open one port.
        await one.RunAsync(
            """
            nft add rule ip filter FORWARD iifname '"crux*"' accept
            nft add rule ip filter FORWARD ct state established,related accept
            nft add rule ip filter FORWARD oifname '"crux*"' meta l4proto tcp ct original proto-dst 8080 accept
            """
        );
        await three.RunAsync(AskUdp.Replace("5555", "5556"), 1);
        await three.RunAsync($"{Curl} 10.77.0.1:8080");
        await one.UntilAsync("! crux doctor 2>&1 | grep -q firewall");
        await one.RunAsync("nft delete table ip filter");
    }

    private static async Task AskConsentBehindFirewallAsync(RunningFlock flock, OperatorShell one, OperatorShell three)
    {
        await one.RunAsync(
            """
            nft -f - <<END
            table inet filter {
              chain input {
                type filter hook input priority 0; policy drop;
                ct state established,related accept
                iif lo accept
                meta l4proto { tcp, udp } th dport 23123-23124 accept
              }
            }
            END
            """
        );
        // A port that was open closes, except for the node itself.
        await one.UntilAsync(
            "crux doctor 2>&1 | tr -s ' \n' ' ' | grep \"is closed to other machines.*add the line 'publish 8\""
        );
        Assert.Equal("", await three.RunAsync(Probe("10.77.0.1:8080")));
        Assert.Equal("web1-0\n", await one.RunAsync($"{Curl} 127.0.0.1:8080"));

        flock.Write(
            "sql.khan",
            """
            run sql1 where name == "node1" {
              exec "/bin/busybox" "httpd" "-f" "-p" "5432"
              network private
              port sql = 5432 publish 5432
              check tcp on sql
            }
            """
        );
        await one.RunAsync("crux apply sql.khan");
        await one.UntilAsync(
            "crux why sql1 | tr -s ' \n' ' ' | grep \"drops by default, and its consent file lacks 'publish 5432'\""
        );
        await one.RunAsync("echo publish 5432 >>consent");
        await three.UntilAsync($"{Probe("10.77.0.1:5432")} | grep 5432");
        Assert.Equal("", await three.RunAsync(Probe("10.77.0.1:8080")));

        await one.RunAsync("crux delete sql; nft delete table inet filter");
        await three.UntilAsync($"{Curl} 10.77.0.1:8080");
    }

    private static async Task ExplainUnfitNodeAsync(RunningFlock flock, OperatorShell shell)
    {
        var third = flock.Nodes[2];
        flock.Write(
            "third.khan",
            "run third1 where name == \"node3\" {\n exec \"/bin/sleep\" \"7103\"\n network private\n}"
        );
        await shell.RunAsync("crux apply third.khan");
        await shell.UntilAsync("crux why third1 | grep \"'network private' needs nft and a launcher\"");

        await flock.PowerOffAsync(third);
        third.Program = Programs.Fulcrum;
        third.Start("--instance-network", "10.77.0.128/25");
        var refusal = await shell.UntilAsync(
            "crux why third1 | grep 'overlaps this machine.s route to 10.77.0.0/24 on eth0'"
        );
        Assert.Contains("--instance-network", refusal);
        await shell.RunAsync("crux delete third");
    }

    private static async Task LeaveNothingAsync(RunningFlock flock, OperatorShell one, OperatorShell three)
    {
        const string Links = "ip -o link | grep -c crux || true";
        var first = flock.Nodes[0];
        var inRouter = $"{first.EnterRouter()} {Links}";
        var before = await one.RunAsync(inRouter);
        const string TableHandle = "nft --handle list ruleset | grep '^table inet crux_.*handle'";
        var table = await one.RunAsync(TableHandle);

        // This nft kills the launcher once, when a new namespace and its link exist.
        flock.Write(
            "nft",
            """
            #!/bin/sh
            [ "$1" = -f ] || exec /var/tmp/nft "$@"
            script=$(/bin/cat)
            case $script in *tproxy*) /bin/rm /var/tmp/armed 2>/dev/null && kill -9 $PPID && exit 1 ;; esac
            echo "$script" | /var/tmp/nft "$@"
            """
        );
        await one.RunAsync(
            "mount -t tmpfs tmpfs /var/tmp; cp /usr/sbin/nft /var/tmp; touch /var/tmp/armed; mount --bind nft /usr/sbin/nft"
        );
        // Lazily, because the launcher may be running it.
        await one.RunAsync("crux restart web2 --wait; test ! -e /var/tmp/armed; umount --lazy /usr/sbin/nft");
        await one.UntilAsync($"[ $({inRouter}) = {before.Trim()} ]");

        // The next launcher has adopted the networks, and has kept the machine's table in force all the time.
        Assert.Equal(table, await one.RunAsync(TableHandle));
        Assert.Equal("web2-0\n", await three.RunAsync($"{Curl} 10.77.0.1:8080/peer"));
        Assert.Equal(
            "7\n",
            await one.RunAsync("crux exec far1 -- psql -Atc 'select 7' postgres://postgres:pear@db/postgres")
        );

        const string Traces = $"{Links}; nft list ruleset; cat /proc/sys/net/ipv4/conf/eth0/forwarding";
        await flock.PowerOffAsync(first);
        Assert.Equal("0\n0\n", await one.RunAsync(Traces));
        first.Start();
        await three.UntilAsync($"{Curl} 10.77.0.1:8080/peer | grep web2-0");

        // What the package does before it is removed.
        first.Process.Signal(LabSignal.Kill);
        Assert.Equal(
            "0\n0\n",
            await one.RunAsync($"{Programs.Fulcrum} launcher --state {first.StateDirectory} --shutdown; {Traces}")
        );
    }

    // A command that prints those of the addresses that take a connection.
    private static string Probe(string addresses) =>
        $"sh -c 'for to in {addresses}; do if busybox nc -w 1 ${{to%:*}} ${{to#*:}} -e true 2>/dev/null; then echo $to; fi; done'";
}
