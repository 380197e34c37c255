using System.Globalization;
using Crux.Bench.Placement;

namespace Crux.Bench.Ingress;

/// <summary>The ingress at a fixed rate, with many routes, and while routes and instances change.</summary>
internal sealed class RoutesContest(IngressLab lab)
{
    private const int Seconds = 3,
        ManyRoutes = 5_000,
        RoutesPerService = 1_000;

    private const string Url = "https://h0.shop.internal";

    // Each request names one of so many hosts.
    private const string Hosts = """
        local requests, turn = {}, 0
        function init(args)
          for n = 1, 1000 do requests[n] = wrk.format("GET", "/", { Host = "h" .. (n % args[1]) .. ".shop.internal" }) end
        end
        function request() turn = turn % 1000 + 1; return requests[turn] end
        """;

    public static Bench Bench { get; } =
        new(
            "routes",
            $"The nodes, the load and the Caddy of `ingress`. Medians of {ProgramsContest.Rounds} runs of {Seconds} s in turns. "
                + "h2load sends the fixed rate. Needs what `ingress` needs, and nghttp2-client.",
            cancellationToken => IngressLab.RunAsync(lab => new RoutesContest(lab).MeasureAsync(), cancellationToken)
        );

    private async Task<Row[]> MeasureAsync()
    {
        await lab.WriteAsync("hosts.lua", Hosts);
        await ApplyAsync(routes: 1);
        var rates = await ProgramsContest.InTurnsAsync(IngressLab.Ours, IngressLab.Caddy, port =>
            lab.MeasureRateAsync($"{Url}:{port}/", Seconds)
        );
        var rate = (int)(Math.Min(rates.Ours, rates.Theirs) / 2);
        var slowest = await ProgramsContest.InTurnsAsync(IngressLab.Ours, IngressLab.Caddy, port =>
            MeasureSlowestAsync(port, rate)
        );
        var many = await ProgramsContest.InTurnsAsync(ManyRoutes, 1, async routes =>
        {
            await ApplyAsync(routes);
            return await lab.MeasureRateAsync(
                $"{Url}/",
                Seconds,
                $"-s hosts.lua -- {Math.Min(routes, RoutesPerService)}"
            );
        });
        var changes = new RoutesUnderChange(lab.Flock, lab.Crux, lab.Cancellation);
        return
        [
            new(
                $"the 99th percentile at {rate:N0} requests a second",
                ProgramsContest.Ratio(slowest, "Caddy", "µs"),
                "<= 1.0x",
                slowest.Ours <= slowest.Theirs
            ),
            IngressLab.AtLeast($"requests for {RoutesPerService:N0} of {ManyRoutes:N0} routes", many, "one route", 0.9),
            await changes.TimeNewRoutesAsync(),
            await changes.CountFailuresAsync(),
        ];
    }

    private async Task ApplyAsync(int routes)
    {
        var lines = Enumerable
            .Range(0, routes)
            .Select(number => $"route \"h{number}.shop.internal\"")
            .Chunk(RoutesPerService)
            .Select(chunk => string.Join('\n', chunk))
            .ToList();
        var others = lines
            .Skip(1)
            .Select((text, number) => $"run idle{number} x0 {{\nexec \"/bin/true\"\nport http\n{text}\n}}\n");
        await lab.ApplyPageAsync(lines[0], string.Concat(others));
        var last =
            $"curl -sk --noproxy '*' -o /dev/null -w '%{{http_code}}' -H 'Host: h{ManyRoutes - 1}.shop.internal' https://h0.shop.internal";
        await lab.OnAsync(
            IngressLab.Client,
            $"until [ $({last}) = {(routes == 1 ? 404 : 503)} ] && curl -skf --noproxy '*' https://h0.shop.internal; do sleep 0.1; done; sleep 1"
        );
    }

    private async Task<double> MeasureSlowestAsync(int port, int rate)
    {
        var load =
            $"h2load --h1 -c {IngressLab.Connections} --rps {rate / IngressLab.Connections} --warm-up-time 1 -D {Seconds} --log-file times";
        await lab.OnAsync(IngressLab.Client, $"rm -f times; {load} https://h0.shop.internal:{port}/");
        var lines = await File.ReadAllLinesAsync(lab.Flock.Lab.Directory.In("times"), lab.Cancellation);
        var times = lines
            .Select(line => line.Split('\t'))
            .Where(fields => fields[1] == "200")
            .Select(fields => double.Parse(fields[2], CultureInfo.InvariantCulture))
            .Order()
            .ToList();
        return times.Count >= 0.9 * rate * Seconds
            ? times[times.Count * 99 / 100]
            : throw new InvalidOperationException($"Port {port} answered {times.Count}.");
    }
}
