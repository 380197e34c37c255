using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>Counts the requests to a name that fail while daemons restart and a plain HTTP server is rolled out.</summary>
internal static class RequestsUnderChange
{
    private const int Restarts = 4,
        StandardRollouts = 100;

    private static readonly int Rollouts = int.TryParse(
        Environment.GetEnvironmentVariable("CRUX_ROLLOUTS"),
        out var count
    )
        ? count
        : StandardRollouts;

    private const string Server = """
        import http.server, time
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                time.sleep(0.2)
                self.wfile.write(b'HTTP/1.0 200 OK\r\n\r\nwhole')
        http.server.ThreadingHTTPServer(('', 80), Handler).serve_forever()
        """;

    private const string Client = """
        import threading, urllib.request
        def call():
            while True:
                try:
                    word = urllib.request.urlopen('http://web/', timeout=30).read().decode()
                except Exception as problem:
                    word = repr(problem)
                with lock:
                    print(word, flush=True)
        lock = threading.Lock()
        for _ in range(8):
            threading.Thread(target=call).start()
        """;

    /// <summary>Why the results of this run are not kept; null with the standard number.</summary>
    public static string? NotKept =>
        Rollouts == StandardRollouts ? null : "Not kept, because CRUX_ROLLOUTS sets another number.";

    public static async Task<Row> CountAsync(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
    {
        var folder = flock.Lab.Directory;
        await File.WriteAllTextAsync(folder.In("server.py"), Server, cancellationToken);
        await File.WriteAllTextAsync(folder.In("client.py"), Client, cancellationToken);
        await ApplyAsync(0);
        for (var round = 0; round < Restarts; round++)
        {
            // Each of the two nodes in turn, with SIGTERM and with SIGKILL.
            var node = flock.Nodes[round % 2];
            node.Process.Signal(round % 4 < 2 ? LabSignal.Terminate : LabSignal.Kill);
            await node.Process.WaitForExitAsync(PlacementContest.Limit, cancellationToken);
            node.Start();
            await flock.WhenWholeAsync(flock.Nodes, PlacementContest.Limit, cancellationToken);
            await Eventually.HoldsAsync(
                PlacementContest.Limit,
                async () => await IsRegisteredAsync() ? null : "web1 does not serve.",
                cancellationToken
            );
        }
        for (var round = 1; round <= Rollouts; round++)
            await ApplyAsync(round);
        var lines = (await crux.CruxAsync(["logs", "load1", "--tail", "1000000", "--json"], cancellationToken))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonElement.Parse(line).GetProperty("text").GetString())
            .ToList();
        var failed = lines.FindAll(line => line != "whole");
        var what =
            $"failed requests of 200 ms to a name on another node, in {Rollouts} rollouts and {Restarts} restarts of the daemons";
        var example = failed is [var first, ..] ? $": {first}" : "";
        return new(what, $"{failed.Count} of {lines.Count:N0}{example}", "0", failed.Count == 0 && lines.Count > 0);

        async Task<bool> IsRegisteredAsync()
        {
            var lookup = flock.Nodes[0].Crux("lookup", "web1");
            return await lookup.WaitForExitAsync(PlacementContest.Limit, cancellationToken) == 0
                && lookup.Out.Contains("node2", StringComparison.Ordinal);
        }

        async Task ApplyAsync(int version)
        {
            var list = $$"""
                run web1 x2 where name == "node2" {
                  exec "/usr/bin/python3" "server.py"
                  file "server.py" from "server.py"
                  env VERSION = "{{version}}"
                  network private
                  port http = 80
                  check tcp on http
                  watch 0s
                }
                run load1 where name == "node1" after web1 {
                  exec "/usr/bin/python3" "client.py"
                  file "client.py" from "client.py"
                  network private
                  uses web1 as web
                }
                """;
            await crux.ApplyAsync("load", list, cancellationToken);
        }
    }
}
