using Crux.System.Tests.Compatibility;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Networks;

public sealed class GatewayTests
{
    // The server dies on SIGTERM, and runs under a shell. "/slow" takes 6 s, and "/echo" repeats lines until the caller closes.
    private const string Server = """
        import http.server, os, time
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                time.sleep(6 if self.path == '/slow' else 0)
                self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\n%s\n' % os.environ['WORD'].encode())
                for line in self.rfile if self.path == '/echo' else []:
                    self.wfile.write(line)
        http.server.ThreadingHTTPServer(('127.0.0.1', int(os.environ['CRUX_PORT_HTTP'])), Handler).serve_forever()
        """;

    // It holds one connection and opens new ones, and prints a line for each round.
    private const string Client = """
        import socket, time
        def call(path):
            stream = socket.create_connection(('127.0.0.1', 9000), 30).makefile('rwb', 0)
            stream.write(b'GET %s HTTP/1.0\r\n\r\n' % path)
            assert [stream.readline() for _ in range(3)][2]
            return stream
        def attempt(work):
            try:
                work()
                return 'ok'
            except Exception as problem:
                print(time.strftime('%X'), repr(problem), file=open('problems', 'a'), flush=True)
                return 'failed'
        def echo():
            held.write(b'x\n')
            assert held.readline() == b'x\n'
        held = call(b'/echo')
        while True:
            print('held', attempt(echo), 'new', attempt(lambda: call(b'/').close()))
            time.sleep(0.05)
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task Connections_outlive_both_daemons_an_update_of_the_gateway_and_a_rollout_but_not_a_revoked_rule()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        var shell = new OperatorShell(flock, flock.Nodes[2], flock.Flock.Lab.Directory.FullName);
        await flock.StartAndSealAsync();
        WriteList(flock, "one", """x2 where name == "node2" """);
        await shell.RunAsync("crux apply site.khan --wait");
        Assert.Empty(Gateways(flock, flock.Nodes[2]));

        await RollOutAsync(flock, shell);
        await RestartDaemonsAsync(flock, shell);
        await RevokeAsync(shell);
        await KillGatewaysAsync(flock, shell);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task Nodes_of_the_last_release_call_and_are_called()
    {
        await using var flock = await RunningFlock.CreateAsync(2);
        var (old, shell) = (
            flock.Nodes[1],
            new OperatorShell(flock, flock.Nodes[0], flock.Flock.Lab.Directory.FullName)
        );
        old.Program = Release.Old.Fulcrum;
        await flock.StartAndSealAsync();
        flock.Write(
            "mixed.khan",
            string.Concat(
                Enumerable
                    .Range(1, 2)
                    .Select(node =>
                        $$"""
                            run page{{node}} where name == "node{{node}}" {
                              exec "/bin/sh" "-c" "echo {{node}} >index.html; exec busybox httpd -f -p ${port.http}"
                              port http
                              uses page{{3 - node}} as 127.0.0.1:9000
                            }

                            """
                    )
            )
        );
        await shell.RunAsync($"{Release.Old.Cli} apply mixed.khan --wait");
        const string Calls =
            "for try in 1 2; do for page in page1 page2; do crux exec $page -- curl -sS 127.0.0.1:9000; done; done";
        Assert.Equal("2\n1\n2\n1\n", await shell.RunAsync(Calls));
    }

    private static List<int> Gateways(RunningFlock flock, FulcrumHost node) =>
        flock.Pids($"{node.Program} gateway", node);

    private static void WriteList(RunningFlock flock, string word, string where)
    {
        flock.Write("server.py", Server);
        flock.Write("client.py", Client);
        flock.Write(
            "site.khan",
            $$"""
            run web1 {{where}} {
              exec "/bin/sh" "-c" "python3 server.py; true"
              file "server.py" from "server.py"
              env WORD = "{{word}}"
              port http
              check tcp on http
              stop within 30s
              watch 0s
            }
            run caller1 where name == "node1" {
              exec "/bin/sleep" "7110"
              file "client.py" from "client.py"
              uses web1 as 127.0.0.1:9000
            }
            """
        );
    }

    private static async Task RollOutAsync(RunningFlock flock, OperatorShell shell)
    {
        const string Loop =
            "while [ ! -e done ]; do (curl -sS 127.0.0.1:9000/slow || echo failed) & sleep 0.2; done; wait";
        var load = shell.Start($"crux exec caller1 -- sh -c '{Loop}'");
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => load.Out.Contains("one", StringComparison.Ordinal) ? null : load.Story,
            Cancel
        );
        WriteList(flock, "two", """x2 where name == "node2" """);
        await shell.RunAsync("crux apply site.khan --wait; crux exec caller1 -- touch done");

        Assert.Equal(0, await load.WaitForExitAsync(RunningFlock.Limit, Cancel));
        Assert.Equal(["one", "two"], load.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct());
    }

    private static async Task RestartDaemonsAsync(RunningFlock flock, OperatorShell shell)
    {
        // In the background, because 'crux exec' itself ends with the daemon.
        var work = (
            await shell.RunAsync(
                "crux exec caller1 -- sh -c 'setsid -f python3 -u client.py >rounds 2>&1 </dev/null; sleep 0.5; pwd'"
            )
        ).Trim();
        await RoundsAsync(work, 5);
        var copy = flock.Flock.Lab.Directory.In("build");
        await shell.RunAsync($"cp -r {Path.GetDirectoryName(Programs.Fulcrum)} {copy}");
        foreach (
            var (node, signal) in new[] { (flock.Nodes[1], LabSignal.Terminate), (flock.Nodes[0], LabSignal.Kill) }
        )
        {
            var first = Assert.Single(Gateways(flock, node));
            node.Process.Signal(signal);
            await node.Process.WaitForExitAsync(RunningFlock.Limit, Cancel);
            await flock.Flock.WhenWholeAsync(
                [.. flock.Nodes.Where(other => other != node)],
                RunningFlock.Limit,
                Cancel
            );
            await RoundsAsync(work, 20);

            // Another build starts another gateway, and the first stays for the held connection.
            node.Program = Path.Combine(copy, "fulcrum");
            RunningFlock.Start(node);
            await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
            await Eventually.HoldsAsync(
                RunningFlock.Limit,
                () => Gateways(flock, node).Count == 1 ? null : "No new gateway runs.",
                Cancel
            );
            await shell.UntilAsync("crux lookup web1 | grep -q node2");
            await RoundsAsync(work, 40);
            Assert.True(Directory.Exists($"/proc/{first}"));
        }
        Assert.Equal("", await shell.RunAsync($"[ ! -e {work}/problems ] || cat {work}/problems"));
        Assert.Equal(["held ok new ok"], (await RoundsAsync(work, 1)).Distinct());
    }

    private static async Task RevokeAsync(OperatorShell shell)
    {
        await shell.RunAsync("crux trust allow other1 web1");
        await shell.UntilAsync("crux exec caller1 -- tail -n 1 rounds | grep 'held failed new failed'");
        await shell.RunAsync("crux trust allow caller1 web1");
        await shell.UntilAsync("crux exec caller1 -- tail -n 1 rounds | grep 'held failed new ok'");
    }

    private static async Task KillGatewaysAsync(RunningFlock flock, OperatorShell shell)
    {
        // The replaced gateways have lost their last connection.
        await flock.WhenRunningAsync($"{Programs.Fulcrum} gateway", 0);
        foreach (var node in flock.Nodes.Take(2))
        {
            var killed = Assert.Single(Gateways(flock, node));
            await shell.RunAsync($"kill -9 {killed}");
            await shell.UntilAsync("crux exec caller1 -- curl -sS 127.0.0.1:9000");
            Assert.NotEqual(killed, Assert.Single(Gateways(flock, node)));
        }
    }

    // Waits for so many more rounds of the client, and returns all.
    private static async Task<string[]> RoundsAsync(string work, int more)
    {
        string[] Read() => File.ReadAllText(Path.Combine(work, "rounds")).Split('\n')[..^1];
        var wanted = Read().Length + more;
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => Read() is var rounds && rounds.Length >= wanted ? null : string.Join('\n', rounds),
            Cancel
        );
        return Read();
    }
}
