using System.Diagnostics;
using System.Globalization;
using Crux.Bench.Placement;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Volumes;

/// <summary>The gap, the time and the memory of a move.</summary>
internal sealed class MoveCosts(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    private const int Runs = 3,
        FilesPerMebibyte = 8;

    // With the file "scatter" in its volume, it changes the same number of bytes in every file instead.
    private const string Server = """
        import os, socket, sys, threading, time
        os.chdir(sys.argv[1])
        def change():
            while True:
                names = sorted(os.listdir('files'))
                scatter = os.path.exists('scatter')
                for name in names if scatter else names[::100]:
                    with open('files/' + name, 'r+b') as file:
                        file.write(os.urandom(1311 if scatter else 131072))
                time.sleep(1)
        os.makedirs('files', exist_ok=True)
        threading.Thread(target=change, daemon=True).start()
        listener = socket.create_server(('', int(sys.argv[2])))
        while True:
            with listener.accept()[0] as client:
                try: client.send(b'.')
                except OSError: pass
        """;

    private const string Client = """
        import socket, sys, time
        with open(sys.argv[1] + '/answers', 'a', buffering=1) as answers:
            while True:
                try:
                    with socket.create_connection(('127.0.0.1', 9000), 30) as server:
                        if server.recv(1): print(time.monotonic(), file=answers)
                except OSError: pass
                time.sleep(0.01)
        """;

    private const string List = """
        run store1 {
          exec "/usr/bin/python3" "server.py" "${volume.data}" "${port.main}"
          file "server.py" from "server.py"
          port main
          volume data
        }
        run client1 after store1 {
          exec "/usr/bin/python3" "client.py" "${volume.data}"
          file "client.py" from "client.py"
          uses store1 as 127.0.0.1:9000
          volume data
        }
        """;

    // Beside the folder first, so that the server never sees a file that it may not write.
    private const string Fill = """
        mkdir new; head -c "$1"M /dev/urandom | split -b 128K -a 5 - "new/$1"
        chown -R --reference=. new; find new -type f -exec mv -t files {} +; rmdir new; sync -f .
        """;

    private const string FillMany = """
        mkdir new idle; head -c 100K /dev/urandom | split -b 1K - new/
        python3 -c 'import os
        for folder in range(1999):
            os.mkdir(f"idle/{folder}")
            for name in range(100):
                with open(f"idle/{folder}/{name}", "wb") as file: file.write(os.urandom(100))'
        touch scatter; chown -R --reference=. .; mv new/* files; rmdir new; sync -f .
        """;

    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(3),
        Limit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan SamplePeriod = TimeSpan.FromMilliseconds(100);

    private FulcrumHost _home = null!;

    private FulcrumHost Other => flock.Nodes.Single(node => node != _home);

    public static Task<IReadOnlyList<Row>> MeasureAsync(int mebibytes, CancellationToken cancellationToken) =>
        MeasureAsync(costs => costs.RunAsync(mebibytes), cancellationToken);

    public static Task<IReadOnlyList<Row>> MeasureManyFilesAsync(CancellationToken cancellationToken) =>
        MeasureAsync(costs => costs.RunManyFilesAsync(), cancellationToken);

    private static async Task<IReadOnlyList<Row>> MeasureAsync(
        Func<MoveCosts, Task<IReadOnlyList<Row>>> run,
        CancellationToken cancellationToken
    )
    {
        await using var flock = await LabFlock.CreateAsync(2, cancellationToken);
        var crux = new CruxScheduler(flock);
        try
        {
            await crux.StartAsync(cancellationToken);
            var costs = new MoveCosts(flock, crux, cancellationToken);
            await costs.ApplyAsync();
            return await run(costs);
        }
        finally
        {
            foreach (var node in flock.Nodes)
                node.Process.Signal(LabSignal.Kill);
            await crux.CleanAsync();
        }
    }

    private static string VolumeOn(FulcrumHost node, string owner = "store1.0") =>
        Path.Combine(node.StateDirectory, "launcher/volumes", owner, "data");

    private static double Median(IEnumerable<double> values) => values.Order().ElementAt(Runs / 2);

    private static Row Ratio(string what, double own, double other, string against, string unit, double? aim) =>
        new(
            what,
            Invariant($"{own / other:0.00}x: {own:0.00} {unit} against {other:0.00} {unit} {against}"),
            aim is null ? "" : Invariant($"<= {aim}x"),
            aim is null || own / other <= aim
        );

    private async Task ApplyAsync()
    {
        foreach (var (name, text) in new[] { ("server.py", Server), ("client.py", Client), ("store.khan", List) })
            await File.WriteAllTextAsync(flock.Lab.Directory.In(name), text + "\n", cancellationToken);
        await crux.CruxAsync(["apply", flock.Lab.Directory.In("store.khan"), "--wait"], cancellationToken);
        _home = flock.Nodes.Single(node => Directory.Exists(VolumeOn(node)));
    }

    private async Task<IReadOnlyList<Row>> RunManyFilesAsync()
    {
        await ShellAsync(_home, VolumeOn(_home), FillMany);
        await crux.CruxAsync(["backup", "target", "set", flock.Lab.Directory.In("repository")], cancellationToken);
        var restart = await TimeAsync(() => crux.CruxAsync(["restart", "store1", "--wait"], cancellationToken));
        var snapshot = await TimeAsync(() => crux.CruxAsync(["volume", "snapshot", "store1.0"], cancellationToken));
        var move = await TimeAsync(MoveAsync);
        return [RowOf("a move", move), RowOf("a snapshot", snapshot)];

        Row RowOf(string what, (double Gap, double Whole) seconds) =>
            new(
                $"the client's gap in {what} of 200,000 files of which 100 change, in one run",
                Invariant($"{seconds.Gap:0.00} s of {seconds.Whole:0} s in all; {restart.Gap:0.00} s in a restart"),
                "<= 3 s",
                seconds.Gap <= 3
            );
    }

    private async Task<IReadOnlyList<Row>> RunAsync(int mebibytes)
    {
        await ShellAsync(_home, VolumeOn(_home), Fill, $"{mebibytes / 10}");
        var small = await MeasureMemoryAsync();
        await ShellAsync(_home, VolumeOn(_home), Fill, $"{mebibytes - (mebibytes / 10)}");
        var large = await MeasureMemoryAsync();

        List<(double Gap, double Whole)> restarts = [],
            moves = [];
        var copies = new List<double>();
        for (var run = 0; run < Runs; run++)
        {
            restarts.Add(await TimeAsync(() => crux.CruxAsync(["restart", "store1", "--wait"], cancellationToken)));
            copies.Add(await TimeRsyncAsync());
            moves.Add(await TimeAsync(MoveAsync));
            await RemoveOldCopyAsync();
        }
        await ShellAsync(_home, VolumeOn(_home), "touch scatter");
        var scattered = await TimeAsync(MoveAsync);

        var restart = Median(restarts.Select(it => it.Gap));
        return
        [
            Ratio("the client's gap in a move", Median(moves.Select(it => it.Gap)), restart, "in a restart", "s", 2),
            Ratio(
                "the whole move",
                Median(moves.Select(it => it.Whole)),
                Median(copies),
                "for rsync and sync, without TLS",
                "s",
                1.3
            ),
            Ratio(
                $"peak memory of both nodes for {mebibytes * FilesPerMebibyte} files",
                large,
                small,
                "for a tenth",
                "MiB",
                1.5
            ),
            Ratio(
                "the gap when the 1% is spread over all files, in one run",
                scattered.Gap,
                restart,
                "in a restart",
                "s",
                aim: null
            ),
        ];
    }

    private async Task MoveAsync()
    {
        await crux.CruxAsync(["volume", "move", "store1.0.data", "--to", Other.Name, "--wait"], cancellationToken);
        _home = Other;
    }

    // The launcher deletes it a moment later, which must not count in the next run.
    private async Task RemoveOldCopyAsync()
    {
        await crux.CruxAsync(["volume", "rm", "store1.0.data", "--node", Other.Name], cancellationToken);
        await ShellAsync(
            Other,
            Other.StateDirectory,
            """while [ -n "$(ls launcher/volumes/.trash)" ]; do sleep 0.2; done; sync -f ."""
        );
    }

    private async Task<double> MeasureMemoryAsync()
    {
        await Task.Delay(Rest, cancellationToken);
        var peak = 0L;
        var move = MoveAsync();
        for (; !move.IsCompleted; await Task.Delay(SamplePeriod, cancellationToken))
            peak = Math.Max(
                peak,
                ProcessFamily.ResidentBytesOf(PlacementContest.ProcessesOn(flock.Lab.Hosts).Select(it => it.Pid))
            );
        await move;
        await RemoveOldCopyAsync();
        return peak / (double)(1 << 20);
    }

    private async Task<(double Gap, double Whole)> TimeAsync(Func<Task> change)
    {
        var answers = flock
            .Nodes.Select(node => Path.Combine(VolumeOn(node, "client1.0"), "answers"))
            .Single(File.Exists);
        await Task.Delay(Rest, cancellationToken);
        var before = Read().Count;
        var watch = Stopwatch.StartNew();
        await change();
        var whole = watch.Elapsed.TotalSeconds;
        var ended = Read().Count;
        await Eventually.HoldsAsync(
            Limit,
            () => Read().Count > ended + 10 ? null : "The client gets no answer.",
            cancellationToken
        );
        var times = Read()[(before - 1)..];
        return (times.Zip(times.Skip(1), (first, next) => next - first).Max(), whole);

        List<double> Read() =>
            [
                .. File.ReadAllText(answers)
                    .Split('\n')[..^1]
                    .Select(line => double.Parse(line, CultureInfo.InvariantCulture)),
            ];
    }

    private async Task<double> TimeRsyncAsync()
    {
        var settings = flock.Lab.Directory.In("rsyncd.conf");
        await File.WriteAllTextAsync(
            settings,
            $"[data]\npath = {VolumeOn(_home)}\nuid = 0\ngid = 0\nuse chroot = no\n",
            cancellationToken
        );
        var server = _home.Host.Start(
            "rsyncd",
            "rsync",
            ["--daemon", "--no-detach", $"--config={settings}", "--log-file=/dev/null"]
        );
        var source = $"rsync://{_home.Host.Address}/data/";
        await ShellAsync(Other, Other.StateDirectory, $"until rsync {source} >/dev/null; do sleep 0.1; done");
        var watch = Stopwatch.StartNew();
        await ShellAsync(Other, Other.StateDirectory, $"rsync -aHAXS --numeric-ids {source} plain; sync -f .");
        var seconds = watch.Elapsed.TotalSeconds;
        server.Signal(LabSignal.Kill);
        await ShellAsync(Other, Other.StateDirectory, "rm -r plain; sync -f .");
        return seconds;
    }

    private async Task ShellAsync(FulcrumHost node, string folder, string script, params string[] arguments)
    {
        var shell = node.Host.Start("shell", "env", ["-C", folder, "sh", "-ec", script, "sh", .. arguments]);
        if (await shell.WaitForExitAsync(Limit, cancellationToken) != 0)
            throw new InvalidOperationException(shell.Story);
    }
}
