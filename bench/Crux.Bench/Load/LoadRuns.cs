using Crux.Bench.Ingress;
using Crux.Bench.Placement;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Load;

/// <summary>Puts load on services that scale and sleep. The clients are on the second node.</summary>
internal sealed class LoadRuns(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    private const int Rises = 3,
        Cycling = 10;

    private static readonly TimeSpan RiseLimit = TimeSpan.FromSeconds(3),
        CyclesLimit = TimeSpan.FromMinutes(10);

    /// <summary>The CPU of a younger instance raises no count.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(22);

    public async Task<Row[]> TimeRisesAsync()
    {
        var byCpu = await ApplyAsync("cpu", Rises, "max 10", _ => "cpu 0.2\nscale by cpu 50%");
        var warm = Task.Delay(WarmUp, cancellationToken);
        var byRequests = await ApplyAsync("requests", Rises, "max 10", _ => "scale by requests 4");
        var ofRequests = await TimeAsync("requests", byRequests);
        await warm;
        return
        [
            Row.OfTimes("open requests rise tenfold, until one instance has become nine or ten", ofRequests, RiseLimit),
            Row.OfTimes(
                "CPU load rises tenfold, until the first new instance runs",
                await TimeAsync("cpu", byCpu),
                RiseLimit
            ),
        ];

        async Task<List<TimeSpan>> TimeAsync(string list, string[] services)
        {
            var times = new List<TimeSpan>();
            foreach (var service in services)
                times.Add(
                    TimeSpan.FromSeconds(IngressLab.Number(await CallAsync(list, service), @"^seconds ([\d.]+)"))
                );
            await DeleteAsync(list);
            return times;
        }
    }

    public async Task<Row[]> CountFailuresAsync() =>
        [
            await CycleAsync("sleep", "sleeping and waking", "where name == \"node3\"", number =>
                $"sleep after 1s\n{(number % 2 == 0 ? "volume data" : "")}"
            ),
            await CycleAsync("scale", "scaling up and down", "max 2", _ => "scale by requests 3\nscale down after 1s"),
        ];

    public async Task<Row> CompareRatesAsync()
    {
        const double Aim = 0.9;
        const int Rounds = 9;
        await File.WriteAllTextAsync(
            flock.Lab.Directory.In("page.conf"),
            ProxySettings.Page.Replace("5202", "${port.http}"),
            cancellationToken
        );
        await crux.ApplyAsync(
            "pages",
            Page("plain1", "") + Page("counted1", "scale by requests 100\nsleep after 10m"),
            cancellationToken
        );
        var rates = new List<(double Counted, double Plain)>();
        // The first round is not counted.
        while (rates.Count <= Rounds)
            rates.Add((await MeasureAsync("counted1"), await MeasureAsync("plain1")));
        await DeleteAsync("pages");
        var medians = (
            ProgramsContest.Median(rates[1..].Select(it => it.Counted)),
            ProgramsContest.Median(rates[1..].Select(it => it.Plain))
        );
        return IngressLab.AtLeast(
            "requests to an awake nginx that sleeps and scales",
            medians,
            "one with neither line",
            Aim
        );

        static string Page(string name, string lines) =>
            $$"""
                run {{name}} max 2 where name == "node1" {
                  exec "/usr/sbin/nginx" "-e" "stderr" "-p" "${dir}" "-c" "page.conf"
                  file "page.conf" from "page.conf"
                  port http
                  check tcp on http
                  route "http://{{name}}.internal"
                  {{lines}}
                }

                """;

        async Task<double> MeasureAsync(string name)
        {
            var wrk = $"wrk -t 1 -c {IngressLab.Connections} -d 3 -H 'Host: {name}.internal' http://10.77.0.1/";
            var output = await ProgramsContest.ShellAsync(flock.Lab, IngressLab.Client, wrk, cancellationToken);
            return IngressLab.Failures(output) == 0
                ? IngressLab.Number(output, @"^Requests/sec: +([\d.]+)")
                : throw new InvalidOperationException(output);
        }
    }

    private async Task<Row> CycleAsync(string list, string what, string rules, Func<int, string> linesOf)
    {
        var output = await CallAsync(list, await ApplyAsync(list, Cycling, rules, linesOf));
        await DeleteAsync(list);
        var failed = (long)IngressLab.Number(output, @"^failures (\d+)");
        return Row.OfFailures(
            Invariant($"POST requests over {IngressLab.Number(output, @"cycles (\d+)")} cycles of {what}"),
            failed,
            (long)IngressLab.Number(output, @"^calls (\d+)"),
            failed > 0 ? output.TrimEnd().Split('\n')[^1] : ""
        );
    }

    private async Task<string> CallAsync(string function, params string[] services)
    {
        var path = flock.Lab.Directory.In("client.py");
        await File.WriteAllTextAsync(path, LoadPrograms.Client, cancellationToken);
        var client = flock.Lab.Hosts[IngressLab.Client].Start("client", "python3", [path, function, .. services]);
        return await client.WaitForExitAsync(CyclesLimit, cancellationToken) == 0
            ? client.Out
            : throw new InvalidOperationException(client.Story);
    }

    // Returns the names of the services.
    private async Task<string[]> ApplyAsync(string list, int count, string rules, Func<int, string> linesOf)
    {
        await File.WriteAllTextAsync(flock.Lab.Directory.In("server.py"), LoadPrograms.Server, cancellationToken);
        string[] names = [.. Enumerable.Range(1, count).Select(number => $"{list}{number}")];
        var statements = names.Select(
            (name, number) =>
                $$"""
                    run {{name}} {{rules}} {
                      exec "/usr/bin/python3" "-S" "server.py" "{{name}}"
                      file "server.py" from "server.py"
                      port http
                      check tcp on http
                      route "http://{{name}}.internal"
                      {{linesOf(number)}}
                    }

                    """
        );
        await crux.ApplyAsync(list, string.Concat(statements), cancellationToken);
        return names;
    }

    private Task<string> DeleteAsync(string list) => crux.CruxAsync(["delete", list, "--wait"], cancellationToken);
}
