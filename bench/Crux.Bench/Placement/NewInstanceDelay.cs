using System.Globalization;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Placement;

/// <summary>Times how long after it serves a new instance gets its first call by name from another node.</summary>
/// <remarks>Another instance serves all the while. Without one, a name would lead to the new instance before it serves.</remarks>
internal sealed class NewInstanceDelay(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    private const int Runs = 9,
        AimMs = 100;

    // It tells each caller when it answered its first check. The lab's machines share the clock.
    private const string Server = """
        import socket, time
        listener, since = socket.create_server(('', 80)), 0
        while True:
            with listener.accept()[0] as client:
                if client.recv(4096).startswith(b'GET'):
                    since = since or time.monotonic()
                    client.sendall(b'HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n')
                else:
                    client.sendall(str(since).encode())
        """;

    private const string Client = """
        import socket, time
        seen = set()
        while True:
            try:
                with socket.create_connection(('grow', 80), 10) as server:
                    server.sendall(b'?')
                    since = float(server.recv(64))
                if since and since not in seen:
                    seen.add(since)
                    print((time.monotonic() - since) * 1000, flush=True)
            except (OSError, ValueError):
                pass
            time.sleep(0.002)
        """;

    public async Task<Row[]> MeasureAsync()
    {
        await File.WriteAllTextAsync(flock.Lab.Directory.In("grow.py"), Server, cancellationToken);
        await File.WriteAllTextAsync(flock.Lab.Directory.In("watch.py"), Client, cancellationToken);
        return
        [
            await MeasureAsync("on a node that the caller has a link to", """where name == "node2" """),
            await MeasureAsync("on a node that needs a new link", """apart node where name != "node1" """),
        ];
    }

    private async Task<Row> MeasureAsync(string what, string placement)
    {
        await ApplyAsync(1, placement);
        var client = flock.Lab.Start("watch", "sh", "-c", $"exec {crux.Command} exec watch1 -- python3 watch.py");
        await WhenSeenAsync(client, 1);
        for (var run = 1; run <= Runs; run++)
        {
            await ApplyAsync(2, placement);
            await WhenSeenAsync(client, 1 + run);
            await ApplyAsync(1, placement);
        }
        // The first is the instance that served before the client began.
        var times = TimesOf(client)[1..];
        await crux.CruxAsync(["delete", "grow", "--wait"], cancellationToken);
        return new(
            $"from a new instance serving to its first call by name, {what}",
            Invariant($"median {ProgramsContest.Median(times):0} ms, worst {times.Max():0} ms, {times.Count} runs"),
            $"<= {AimMs} ms",
            times.Max() <= AimMs
        );
    }

    private static List<double> TimesOf(LabProcess client) =>
        [.. client.Out.Split('\n').SkipLast(1).Select(line => double.Parse(line, CultureInfo.InvariantCulture))];

    private Task<TimeSpan> WhenSeenAsync(LabProcess client, int instances) =>
        Eventually.HoldsAsync(
            LabFlock.Patience,
            () => TimesOf(client).Count >= instances ? null : client.Story,
            cancellationToken
        );

    private Task ApplyAsync(int count, string placement) =>
        crux.ApplyAsync(
            "grow",
            $$"""
            run grow1 x{{count}} {{placement}}{
              exec "/usr/bin/python3" "grow.py"
              file "grow.py" from "grow.py"
              network private
              port http = 80
              check http "/" on http
              watch 0s
            }
            run watch1 where name == "node1" {
              exec "/bin/sleep" "86400"
              file "watch.py" from "watch.py"
              network private
              uses grow1 as grow
            }
            """,
            cancellationToken
        );
}
