using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Crux.Pastiche.S3;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Files;

/// <summary>Fills a flock to its limit of S3 objects, and then lists, repairs, restarts, deletes and collects. A wrong answer ends the run.</summary>
internal sealed class ManyObjects(
    LabFlock flock,
    FileLab lab,
    S3Server server,
    List<string> keys,
    CancellationToken cancellationToken
)
{
    private const int Nodes = 4,
        SizeBytes = 1024,
        AtOnce = 32,
        PutsPerCurl = 10_000,
        CheckEvery = 50;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(20),
        LookPeriod = TimeSpan.FromSeconds(2);

    private static readonly int Count = int.TryParse(
        Environment.GetEnvironmentVariable("CRUX_S3_OBJECTS"),
        CultureInfo.InvariantCulture,
        out var count
    )
        ? count
        : S3Limits.MaxObjects;

    private readonly List<FulcrumHost> _live = [.. flock.Nodes];

    public static Bench Bench { get; } =
        new(
            "s3-objects",
            "Four daemons on the same cores and disk take objects of 1 KiB with keys of 72 bytes, 32 at once, until the flock is full. "
                + "Then one node is lost, the others are killed and started, and all objects are deleted. "
                + "Before the deletion the copies' times of last use are set back, in place of a wait of ten minutes.",
            RunAsync
        )
        {
            NotKept = Count == S3Limits.MaxObjects ? null : "Not kept, because CRUX_S3_OBJECTS chose another size.",
        };

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(Nodes, cancellationToken);
        var lab = new FileLab(flock, cancellationToken);
        var keys = await lab.WriteSmallAsync(Count, SizeBytes);
        var run = new ManyObjects(flock, lab, await S3Server.StartCruxAsync(lab, Nodes), keys, cancellationToken);
        Func<Task<Row>>[] steps =
        [
            run.PutAsync,
            run.ExceedAsync,
            run.ListAsync,
            run.MeasureAsync,
            run.RepairAsync,
            run.RestartAsync,
            run.DeleteAsync,
        ];
        var rows = new List<Row>();
        foreach (var step in steps)
        {
            rows.Add(await step());
            Console.WriteLine($"    {rows[^1].What}: {rows[^1].Result}");
        }
        return rows;
    }

    private static string FolderOf(FulcrumHost node) =>
        Path.Join(
            Directory.EnumerateDirectories(node.StateDirectory, "pastiche", SearchOption.AllDirectories).First(),
            "v1"
        );

    private async Task<Row> PutAsync()
    {
        var seconds = 0.0;
        foreach (var batch in keys.Chunk(PutsPerCurl))
            seconds += await server.PutAsync(batch, AtOnce);
        return Row.OfCount(
            Invariant($"put of {Count:N0} objects, three copies each"),
            Invariant($"{seconds:0} s: {Count / seconds:N0} a second")
        );
    }

    private async Task<Row> ExceedAsync()
    {
        var isRefused = (await server.AskAsync("/more", $"-T {keys[0]}")).Contains(
            "<Code>QuotaExceeded</Code>",
            StringComparison.Ordinal
        );
        await server.TimeAsync("/more", "-X DELETE");
        return new("one more object", isRefused ? "QuotaExceeded" : "not refused", "QuotaExceeded", isRefused);
    }

    private async Task<Row> ListAsync()
    {
        var clock = Stopwatch.StartNew();
        await DemandListingAsync(keys);
        return Row.OfCount("listing them all, in pages of 1,000", Invariant($"{clock.Elapsed.TotalSeconds:0.0} s"));
    }

    private async Task<Row> MeasureAsync()
    {
        var status = lab.Seed.Crux("status");
        var seconds = await lab.TimeAsync(status);
        if ((status.Out + status.Error).Contains("not checked", StringComparison.Ordinal))
            throw new InvalidOperationException(status.Story);
        // One after the other: commands that start together may get the same output file.
        var info = lab.Seed.Crux("info", "status", "--json");
        await lab.TimeAsync(info);
        await lab.TimeAsync(lab.Seed.Crux("files", "ls"));
        var storeMib = (double)JsonNode.Parse(info.LastLine)!["sizeBytes"]! / (1 << 20);
        var resident = _live.Select(node => node.Process.ResidentKb / 1000).ToList();
        return Row.OfCount(
            "the store; resident memory of a daemon; crux status, which checks every object's copies",
            Invariant($"{storeMib:0.0} of 64 MiB; {resident.Min()} to {resident.Max()} MB; {seconds:0.0} s")
        );
    }

    private async Task<Row> RepairAsync()
    {
        var leader = await flock.LeaderAsync(lab.Seed, cancellationToken);
        var lost = leader == lab.Seed ? _live[^1] : leader;
        var copies = Directory.EnumerateFiles(FolderOf(lost)).Count();
        await KillAsync([lost]);
        _live.Remove(lost);
        var seconds = await WhenEachHoldsAsync(Count);
        return Row.OfCount(
            "a node is lost, until every object has three copies again",
            Invariant($"{seconds:0} s for {copies:N0} copies")
        );
    }

    private async Task<Row> RestartAsync()
    {
        await KillAsync(_live);
        var clock = Stopwatch.StartNew();
        await StartAsync();
        await DemandListingAsync(keys);
        var seconds = clock.Elapsed.TotalSeconds;
        await server.CheckAsync([.. keys.Where((_, index) => index % CheckEvery == 0)]);
        return Row.OfCount(
            "all nodes are killed and started, until all objects are listed",
            Invariant($"{seconds:0} s; every {CheckEvery}th is read and compared")
        );
    }

    private async Task<Row> DeleteAsync()
    {
        await KillAsync(_live);
        foreach (var path in _live.SelectMany(node => Directory.EnumerateFiles(FolderOf(node))))
            File.SetLastWriteTimeUtc(path, DateTime.UtcNow.AddHours(-1));
        await StartAsync();
        await DemandListingAsync(keys);
        var clock = Stopwatch.StartNew();
        await server.DeleteAsync(keys);
        var deleting = clock.Elapsed.TotalSeconds;
        await DemandListingAsync([]);
        return Row.OfCount(
            "deleting all objects; then, until no node has a file",
            Invariant($"{deleting:0} s; {await WhenEachHoldsAsync(0):0} s")
        );
    }

    private async Task DemandListingAsync(List<string> expected)
    {
        var listed = await server.ListAsync();
        if (!listed.SequenceEqual(expected.Order(StringComparer.Ordinal)))
            throw new InvalidOperationException(
                $"The listing of {listed.Count} keys is not that of the {expected.Count} objects."
            );
    }

    private async Task<double> WhenEachHoldsAsync(int files)
    {
        var (clock, folders) = (Stopwatch.StartNew(), _live.ConvertAll(FolderOf));
        while (
            folders.ConvertAll(folder => Directory.EnumerateFiles(folder).Count()) is var held
            && held.Exists(count => count != files)
        )
        {
            if (clock.Elapsed > Limit)
                throw new TimeoutException($"The nodes hold {string.Join(", ", held)} files, and not {files}.");
            await Task.Delay(LookPeriod, cancellationToken);
        }
        return clock.Elapsed.TotalSeconds;
    }

    private async Task KillAsync(List<FulcrumHost> nodes)
    {
        nodes.ForEach(node => node.Process.Signal(LabSignal.Kill));
        await Task.WhenAll(nodes.Select(node => node.Process.WaitForExitAsync(Limit, cancellationToken)));
    }

    private async Task StartAsync()
    {
        _live.ForEach(node => node.Start(node == lab.Seed ? ["--s3", $"127.0.0.1:{S3Server.CruxPort}"] : []));
        await flock.WhenWholeAsync(_live, FileLab.Limit, cancellationToken);
    }
}
