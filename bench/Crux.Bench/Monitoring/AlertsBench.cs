using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Crux.Placement.Logs;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Monitoring;

/// <summary>How soon and how often an operator is woken, and how fast kept logs are searched.</summary>
internal static class AlertsBench
{
    private const long LogBytes = 1L << 30;
    private const int Searches = 3;
    private const string Pattern = "timed out after [0-9]+ ms";

    /// <summary>Prints the path and the body of each request on one line.</summary>
    private const string Receiver = """
        import http.server
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                print(self.path, self.rfile.read(int(self.headers["Content-Length"])), flush=True)
                self.send_response(200)
                self.end_headers()
        http.server.HTTPServer(("0.0.0.0", 8099), Handler).serve_forever()
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    public static Bench Bench { get; } =
        new(
            "alerts",
            "On three real daemons, the only instance of a service begins to crash at every start. Prometheus scrapes and evaluates deploy/alerts.yml every 15 s, and its time ends when it would call Alertmanager. "
                + "The two counts of messages come from the real the scheduler and the real decisions about alerts, with simulated nodes on virtual time. 'crux logs' and zstdgrep search the same files.",
            RunAsync
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(3, cancellationToken);
        var archive = Path.Combine(flock.Nodes[1].StateDirectory, "flock", "tests", "lab", "logs");
        var matches = WriteArchive(archive);
        await DashboardBench.StartAsync(flock, ["--metrics", "0.0.0.0:9464"], cancellationToken);
        var search = await SearchAsync(flock, archive, matches, cancellationToken);
        var times = await KillAsync(flock, cancellationToken);
        var day = await CountAsync("*A_day_of_healthy*", cancellationToken);
        var rack = await CountAsync("*Losing_200_of_5000*", cancellationToken);
        return
        [
            .. times,
            new("messages in a simulated day of healthy deploys, drains and reboots", $"{day}", "0", day == 0),
            new("messages when 200 of 5,000 simulated nodes are lost", $"{rack}", "<= 3", rack is > 0 and <= 3),
            search,
        ];
    }

    private static async Task<Row[]> KillAsync(LabFlock flock, CancellationToken cancellationToken)
    {
        var (host, folder) = (flock.Nodes[0].Host, flock.Lab.Directory);
        var receiver = host.Start("receiver", "python3", ["-c", Receiver]);
        File.WriteAllText(
            folder.In("prometheus.yml"),
            $$"""
            global: {scrape_interval: 15s, evaluation_interval: 15s}
            rule_files: ['{{Path.Combine(Programs.Root, "deploy", "alerts.yml")}}']
            alerting: {alertmanagers: [{static_configs: [{targets: ['127.0.0.1:8099']}]}]}
            scrape_configs: [{job_name: fulcrum, http_sd_configs: [{url: 'http://127.0.0.1:9464/discovery/nodes'}]}]
            """
        );
        host.Start(
            "prometheus",
            "prometheus",
            [
                $"--config.file={folder.In("prometheus.yml")}",
                $"--storage.tsdb.path={folder.In("tsdb")}",
                "--web.listen-address=127.0.0.1:9090",
            ]
        );
        // It runs until a time, and from then on exits at once, on any node.
        var death = DateTimeOffset.UtcNow.AddSeconds(30).ToUnixTimeSeconds();
        var script = $"until expr `date +%s` '>=' {death} >/dev/null; do sleep 0.1; done; exit 3";
        File.WriteAllText(folder.In("shop.khan"), $"run db1 {{ exec \"/bin/sh\" \"-c\" \"{script}\" }}");
        await CruxAsync(flock, cancellationToken, "alert", "add", "hook", $"http://{host.Address}:8099/crux");
        await CruxAsync(flock, cancellationToken, "apply", folder.In("shop.khan"));

        var ours = await SecondsUntilAsync("db1 has 0 of 1 serving");
        var theirs = await SecondsUntilAsync("CruxServiceDown");
        return
        [
            new(
                "a service's only instance dies for good, until the webhook is called",
                $"{ours / 20:0.00} of the limit: {ours:0.0} s, one run",
                "<= 20 s",
                ours is > 0 and <= 20
            ),
            new(
                "against Prometheus",
                $"{ours / theirs:0.00}x: {ours:0.0} s against {theirs:0.0} s",
                "<= 0.3x",
                ours / theirs <= 0.3
            ),
        ];

        async Task<double> SecondsUntilAsync(string text)
        {
            await Eventually.HoldsAsync(
                Limit,
                () => receiver.Out.Contains(text, StringComparison.Ordinal) ? null : receiver.Story,
                cancellationToken
            );
            return (DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeSeconds(death)).TotalSeconds;
        }
    }

    /// <summary>An access log of the last six days. Returns how many of its lines match.</summary>
    private static int WriteArchive(string folder)
    {
        Directory.CreateDirectory(
            Path.GetDirectoryName(folder)!,
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        );
        var (store, random) = (new ArchiveStore(folder), new Random(122));
        var owner = new LogOwner
        {
            Id = "old1.0.a",
            Instance = "old1_1",
            List = "shop",
        };
        var (time, matches) = (DateTimeOffset.UtcNow.AddDays(-6), 0);
        for (var offset = 0L; offset < LogBytes; )
        {
            var (text, times) = (new StringBuilder(), new List<long>());
            while (text.Length < BlockCodec.TextBytes)
            {
                time = time.AddMilliseconds(random.Next(100));
                var isMatch = random.Next(50_000) == 0;
                matches += isMatch ? 1 : 0;
                var outcome = isMatch ? "timed out after" : "answered 200 in";
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"{time:O} INFO 10.0.{random.Next(256)}.{random.Next(256)} GET /orders/{random.Next(1_000_000)} request={random.NextInt64():x16} {outcome} {random.Next(900)} ms\n"
                );
                times.Add(time.ToUnixTimeMilliseconds());
            }
            store.Append(
                new()
                {
                    Owner = owner,
                    Start = offset,
                    Next = offset += text.Length,
                },
                Encoding.UTF8.GetBytes(text.ToString()),
                times
            );
        }
        return matches;
    }

    private static async Task<Row> SearchAsync(
        LabFlock flock,
        string archive,
        int matches,
        CancellationToken cancellationToken
    )
    {
        // One file, because zstdgrep would start two processes for each.
        var joined = flock.Lab.Directory.In("all.zst");
        foreach (var path in Directory.GetFiles(archive, "*.zst", SearchOption.AllDirectories))
            File.AppendAllBytes(joined, File.ReadAllBytes(path));
        List<(double Ours, double Theirs)> runs = [];
        while (runs.Count < Searches)
        {
            runs.Add(
                (
                    await TimeAsync(() =>
                        CruxAsync(flock, cancellationToken, "logs", "old1", "--since", "7d", "--grep", Pattern)
                    ),
                    await TimeAsync(() =>
                        OutputAsync(flock.Lab.Start("zstdgrep", "zstdgrep", ["-E", Pattern, joined]), cancellationToken)
                    )
                )
            );
        }
        var ours = runs.Select(it => it.Ours).Order().ElementAt(Searches / 2);
        var theirs = runs.Select(it => it.Theirs).Order().ElementAt(Searches / 2);
        return new(
            "a search of 1 GiB of kept logs, against zstdgrep",
            $"{ours / theirs:0.00}x: {ours:0.00} s against {theirs:0.00} s, median of {Searches}; {matches} lines match, in {new FileInfo(joined).Length >> 20} MiB on disk",
            "<= 2x",
            ours / theirs <= 2
        );

        async Task<double> TimeAsync(Func<Task<string>> search)
        {
            var watch = Stopwatch.StartNew();
            var found = (await search()).AsSpan().Count('\n');
            return found == matches
                ? watch.Elapsed.TotalSeconds
                : throw new InvalidOperationException($"A search found {found} of {matches} lines.");
        }
    }

    private static Task<string> CruxAsync(
        LabFlock flock,
        CancellationToken cancellationToken,
        params string[] arguments
    ) =>
        OutputAsync(
            flock
                .Nodes[0]
                .Crux([.. arguments, "--timeout", "30s", "--operator-key", flock.Lab.Directory.In("lab.operator")]),
            cancellationToken
        );

    private static async Task<string> OutputAsync(LabProcess process, CancellationToken cancellationToken) =>
        await process.WaitForExitAsync(Limit, cancellationToken) == 0
            ? process.Out
            : throw new InvalidOperationException(process.Story);

    private static async Task<int> CountAsync(string test, CancellationToken cancellationToken)
    {
        var program = Programs.Built("tests/Crux.Placement.Tests", "Crux.Placement.Tests");
        using var tests = Process.Start(
            new ProcessStartInfo(program, ["-noColor", "-showLiveOutput", "-method", test])
            {
                RedirectStandardOutput = true,
            }
        )!;
        var output = await tests.StandardOutput.ReadToEndAsync(cancellationToken);
        return Regex.Match(output, @"messages: (\d+)") is { Success: true } found
            ? int.Parse(found.Groups[1].Value, CultureInfo.InvariantCulture)
            : throw new InvalidOperationException(output);
    }
}
