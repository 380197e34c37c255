using Crux.Bench.Placement;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Ingress;

/// <summary>Adds routes and rolls a plain HTTP server out, on a flock whose three nodes serve routes.</summary>
internal sealed class RoutesUnderChange(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    private const int Rollouts = 100;

    // It prints the seconds from the instance's first answer until all three nodes have passed a request to it.
    private const string Watcher = """
        import http.client, sys, time
        def wait(address, port):
            while True:
                try:
                    client = http.client.HTTPConnection(address, port)
                    client.request('GET', '/', headers={'Host': sys.argv[1]})
                    if client.getresponse().status == 200:
                        return time.time()
                except OSError:
                    pass
                time.sleep(0.01)
        began = wait('10.77.0.3', int(sys.argv[2]))
        print(max(wait(f'10.77.0.{node}', 80) for node in (1, 2, 3)) - began)
        """;

    public async Task<Row> TimeNewRoutesAsync()
    {
        await File.WriteAllTextAsync(flock.Lab.Directory.In("server.py"), WebPrograms.Server, cancellationToken);
        await File.WriteAllTextAsync(flock.Lab.Directory.In("watch.py"), Watcher, cancellationToken);
        var seconds = new List<double>();
        for (var round = 0; round < ProgramsContest.Rounds; round++)
        {
            var (host, port) = ($"new{round}.internal", 5300 + round);
            var watching = ProgramsContest.ShellAsync(
                flock.Lab,
                1,
                $"python3 watch.py {host} {port}",
                cancellationToken
            );
            await ApplyAsync(
                $"new{round}",
                "where name == \"node3\"",
                "new",
                $"port http = {port}\n route \"http://{host}\" to http"
            );
            seconds.Add(IngressLab.Number(await watching, @"^([\d.]+)"));
        }
        var text = FormattableString.Invariant(
            $"{seconds.Max():0.00} s at worst, {ProgramsContest.Median(seconds):0.00} s in the median"
        );
        return new(
            "a new route serves on three nodes, after its program first answers",
            text,
            "<= 1 s",
            seconds.Max() <= 1
        );
    }

    public async Task<Row> CountFailuresAsync()
    {
        await File.WriteAllTextAsync(
            flock.Lab.Directory.In("pause.lua"),
            "wrk.method, wrk.body = 'POST', 'x'\nfunction delay() return 20 end",
            cancellationToken
        );
        await RollOutAsync(0);
        const string Url = "https://h0.shop.internal/roll";
        await ProgramsContest.ShellAsync(
            flock.Lab,
            1,
            $"until curl -sk --noproxy '*' {Url} | grep v0; do sleep 0.1; done",
            cancellationToken
        );
        var load = flock
            .Nodes[1]
            .Host.Start(
                "wrk",
                "wrk",
                ["-t1", "-c8", "-d1h", "--timeout", "30s", "-s", flock.Lab.Directory.In("pause.lua"), Url]
            );
        for (var round = 1; round <= Rollouts; round++)
            await RollOutAsync(round);
        load.Signal(LabSignal.Interrupt);
        await load.WaitForExitAsync(PlacementContest.Limit, cancellationToken);
        var (failed, all) = (IngressLab.Failures(load.Out), IngressLab.Number(load.Out, @"(\d+) requests in"));
        var what =
            $"failed POST requests in {Rollouts} rollouts of Python's HTTP server, which dies on SIGTERM, on another node";
        return new(what, $"{failed:N0} of {all:N0}", "0", failed == 0 && all > 0);
    }

    private Task RollOutAsync(int version) =>
        ApplyAsync(
            "roll1",
            "where name == \"node3\"",
            $"v{version}",
            "port http\n route \"h0.shop.internal/roll\" to http"
        );

    private async Task ApplyAsync(string name, string where, string word, string lines)
    {
        var list = $$"""
            run {{name}} {{where}} {
              exec "/usr/bin/python3" "server.py"
              file "server.py" from "server.py"
              env WORD = "{{word}}"
              check tcp on http
              watch 0s
              {{lines}}
            }
            """;
        await File.WriteAllTextAsync(flock.Lab.Directory.In($"{name}.khan"), list, cancellationToken);
        await crux.CruxAsync(["apply", flock.Lab.Directory.In($"{name}.khan"), "--wait"], cancellationToken);
    }
}
