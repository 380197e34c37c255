using System.Diagnostics;
using System.Text.Json;
using Crux.Bench.Placement;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Volumes;

/// <summary>What a second snapshot stores, and what it takes to get a site back.</summary>
internal sealed class BackupCosts(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    private const string List = """
        run store1 {
          exec "/bin/sleep" "86400"
          volume data
          snapshot every "0 0 29 2 *" keep 2
        }
        """;

    private const string Enter = "cd *.state/launcher/volumes/store1.0/data";
    private const string Change =
        """for name in $(ls | awk 'NR % 100 == 1'); do head -c 128K /dev/urandom >$name; done""";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3),
        LookPeriod = TimeSpan.FromMilliseconds(200);

    private string Repository => flock.Lab.Directory.In("repository");

    public static async Task<IReadOnlyList<Row>> MeasureAsync(int mebibytes, CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(2, cancellationToken);
        var costs = new BackupCosts(flock, new CruxScheduler(flock), cancellationToken);
        try
        {
            return [await costs.MeasureSnapshotsAsync(mebibytes), await costs.MeasureRestoreAsync()];
        }
        finally
        {
            await costs.PowerOffAsync();
        }
    }

    private async Task<Row> MeasureSnapshotsAsync(int mebibytes)
    {
        await crux.StartAsync(cancellationToken);
        await File.WriteAllTextAsync(flock.Lab.Directory.In("store.khan"), List, cancellationToken);
        await crux.CruxAsync(["apply", flock.Lab.Directory.In("store.khan"), "--wait"], cancellationToken);
        await crux.CruxAsync(["backup", "target", "set", Repository], cancellationToken);
        await ShellAsync(
            $"{Enter}; head -c {mebibytes}M /dev/urandom | split -b 128K -a 5; chown -R --reference=. .; sleep 3"
        );

        var first = await TakeAsync();
        await ShellAsync($"{Enter}; {Change}");
        var second = await TakeAsync();
        var ratio = second.Mebibytes / first.Mebibytes;
        var result =
            Invariant($"{ratio:0.000}x: {second.Mebibytes:0.0} MiB against {first.Mebibytes:0.0} MiB for the first; ")
            + Invariant($"it took {second.Seconds:0.0} s, frozen for {second.FrozenSeconds:0.0} s");
        return new("a second snapshot after 1% of the files changed: bytes stored", result, "<= 0.05x", ratio <= 0.05);
    }

    private async Task<Row> MeasureRestoreAsync()
    {
        const string Digest = $"{Enter}; find . -type f | sort | xargs cat | sha256sum";
        await crux.CruxAsync(["backup", "now"], cancellationToken);
        var before = await ShellAsync(Digest);
        await PowerOffAsync();
        // A restic of the killed leader may still write to its cache.
        await ShellAsync("until rm -rf *.state; do sleep 0.2; done");

        string[][] commands =
        [
            ["flock", "seal", "--expect", $"{flock.Nodes.Count}", "--timeout", "60s"],
            ["backup", "restore", Repository, "--yes"],
            ["hold", "release"],
        ];
        var watch = Stopwatch.StartNew();
        foreach (var node in flock.Nodes)
            node.Start();
        await flock.WhenWholeAsync(flock.Nodes, Limit, cancellationToken);
        foreach (var command in commands)
            await crux.CruxAsync(command, cancellationToken);
        while (
            !(await crux.CruxAsync(["ps", "store1"], cancellationToken)).Contains(" serving ", StringComparison.Ordinal)
            && watch.Elapsed < Limit
        )
            await Task.Delay(LookPeriod, cancellationToken);
        var seconds = watch.Elapsed.TotalSeconds;

        var isBack = seconds < Limit.TotalSeconds && await ShellAsync(Digest) == before;
        var count = commands.Length + 1;
        var outcome = isBack
            ? Invariant($"the service ran with its data after {seconds:0} s")
            : "the service or its data did not come back";
        return new(
            "commands from bare machines to a restored site",
            $"{count}, with the start of each node as one; {outcome}",
            "<= 4",
            isBack && count <= 4
        );
    }

    private async Task<(double Mebibytes, double Seconds, double FrozenSeconds)> TakeAsync()
    {
        var before = StoredBytes();
        var watch = Stopwatch.StartNew();
        var answer = JsonElement.Parse(
            await crux.CruxAsync(["volume", "snapshot", "store1.0", "--json"], cancellationToken)
        );
        var frozenMs = answer.GetProperty("snapshots")[0].GetProperty("frozenMs").GetInt64();
        return ((StoredBytes() - before) / (double)(1 << 20), watch.Elapsed.TotalSeconds, frozenMs / 1e3);

        long StoredBytes() =>
            new DirectoryInfo(Repository)
                .EnumerateFiles("*", SearchOption.AllDirectories)
                .Sum(file => file.Exists ? file.Length : 0);
    }

    private async Task PowerOffAsync()
    {
        foreach (var node in flock.Nodes)
        {
            node.Process.Signal(LabSignal.Kill);
            await node.Process.WaitForExitAsync(Limit, CancellationToken.None);
        }
        await crux.CleanAsync();
    }

    private async Task<string> ShellAsync(string script)
    {
        var shell = flock.Lab.Start("shell", "env", ["-C", flock.Lab.Directory.FullName, "sh", "-ec", script]);
        return await shell.WaitForExitAsync(Limit, cancellationToken) == 0
            ? shell.Out
            : throw new InvalidOperationException(shell.Story);
    }
}
