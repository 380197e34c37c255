using System.Diagnostics;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Picket.Tests.Lab;
using Crux.Placement.Logs;
using Microsoft.Extensions.Time.Testing;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>Output outlasts the launcher's two segments, and its instance.</summary>
public sealed class LogArchiveTests : IDisposable
{
    private const long Day = 86_400_000;

    private static readonly DiskRoom Roomy = new(100L << 30, 90L << 30, 10L << 30);

    private readonly string _folder = Directory.CreateTempSubdirectory("crux-picket").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_burst_far_beyond_the_launchers_segments_is_kept_whole_and_zstd_reads_it()
    {
        await using var lab = await PicketLab.StartAsync();
        var (archive, clock) = (new LogArchive(_folder, lab.Picket), new FakeTimeProvider(DateTimeOffset.UtcNow));
        var driver = new ArchiveDriver(archive, lab.Picket, _ => "shop", clock);
        const string Burst =
            "until [ -e go ]; do sleep 0.1; done; seq -f '%0199.0f' 70000; printf half; exec sleep 600";
        var id = (await lab.RunAsync(Script("web", Burst))).Id;
        await driver.PassAsync(await lab.ListAsync(), Cancel);
        await lab.ShellAsync(id, "touch go");
        await PicketLab.UntilAsync(async () => await lab.LogAsync(id, lines: 1) == "half", "the burst");
        var lines = string.Concat(Enumerable.Range(1, 70_000).Select(it => $"{it:D199}\n"));

        clock.Advance(TimeSpan.FromMinutes(1));
        while (await driver.PassAsync(await lab.ListAsync(), Cancel)) { }
        Assert.Equal(2, Directory.GetFiles(lab.FolderOf(id), "log.*").Length);
        Assert.Equal(2, Directory.GetFiles(lab.FolderOf(id), "times1.*").Length);
        Assert.Equal($"{lines}half\n", await ReadAsync(archive, id, isKnown: true, new()));
        Assert.Equal(lines[^400_000..] + "half\n", await ReadAsync(archive, id, isKnown: true, new(2_001)));

        await lab.StopAsync(id);
        await driver.PassAsync(await lab.ListAsync(), Cancel);
        var reopened = new LogArchive(_folder, lab.Picket);
        Assert.Equal("shop", Assert.Single(await reopened.ListAsync(new(), Cancel)).List);
        Assert.Equal(
            $"{7:D199}\nhalf\n",
            await ReadAsync(reopened, id, isKnown: false, new() { Pattern = "^0+7$|lf" })
        );
        using var zstd = Process.Start(
            new ProcessStartInfo("zstdcat", Directory.GetFiles(_folder, "*.zst", SearchOption.AllDirectories))
            {
                RedirectStandardOutput = true,
            }
        )!;
        Assert.Equal($"{lines}half\n", await zstd.StandardOutput.ReadToEndAsync(Cancel));
    }

    [Theory]
    [InlineData(0, 0, "", 99, null, "a b c d e f")]
    [InlineData(2 * Day, 4 * Day, "", 99, null, "b c d")]
    [InlineData(0, 5 * Day, "", 2, null, "d e")]
    [InlineData(0, 0, "", 3, null, "d e f")]
    [InlineData(0, 0, "[ace]", 2, null, "c e")]
    [InlineData(0, 0, @"a\sb", 99, null, "")]
    [InlineData(0, 0, "", int.MaxValue, 6L, "d e f")]
    public async Task A_query_gets_exactly_its_lines(
        long since,
        long until,
        string pattern,
        int tail,
        long? from,
        string lines
    )
    {
        Store("a b", "c d", "e f");
        var query = new LogQuery(tail)
        {
            SinceUnixMs = since,
            UntilUnixMs = until,
            Pattern = pattern,
            From = from,
        };

        Assert.Equal(lines, await ReadStoredAsync(query));
    }

    [Fact]
    public async Task A_block_that_a_power_loss_has_cut_anywhere_is_written_again()
    {
        var path = Store("a", "b");
        var whole = File.ReadAllBytes(path);
        for (var length = 0; length < whole.Length; length += 3)
        {
            // Cut off, or with its length and without its bytes.
            File.WriteAllBytes(
                path,
                length % 2 == 0 ? whole[..length] : [.. whole[..length], .. new byte[whole.Length - length]]
            );
            var store = new ArchiveStore(_folder);
            store.Load();
            for (var next = store.Find("id")?.Next ?? 0; next < 4; next += 2)
                Append(store, next, next == 0 ? "a" : "b");

            Assert.Equal("a b", await ReadStoredAsync(new()));
        }
    }

    [Fact]
    public async Task Damage_anywhere_gives_no_wrong_line_and_no_exception()
    {
        var path = Store("a b", "c");
        var (whole, random) = (File.ReadAllBytes(path), new Random(122));
        for (var i = 0; i < 300; i++)
        {
            var damaged = whole.ToArray();
            damaged[random.Next(whole.Length)] ^= (byte)random.Next(1, 256);
            File.WriteAllBytes(path, damaged);

            Assert.Matches("^(a b)? ?c?$", await ReadStoredAsync(new()));
        }
    }

    [Fact]
    public void Files_go_after_a_week_or_as_the_service_says()
    {
        KeptFile[] files =
        [
            .. Files("web1", 10, 1),
            .. Files("db1", 20, 1, new() { KeepMs = 14 * Day }),
            .. Files("app1", 5, 1),
        ];
        var present = new Dictionary<string, LogLimits?> { ["app1"] = new() { SizeBytes = 2 << 20 } };

        Assert.Equal("app1 3, db1 5, web1 2", Removed(LogRetention.Choose(files, present, Roomy, 20 * Day)));
    }

    [Fact]
    public void A_noisy_service_loses_its_own_files_and_not_the_older_ones_of_a_quiet_service()
    {
        KeptFile[] files =
        [
            .. Files("quiet1", 7, 10),
            .. Files("noisy1", 3, 2_000),
            .. Files("big1", 7, 2_000, new() { SizeBytes = 20L << 30 }),
        ];
        Dictionary<string, LogLimits?> none = [];

        Assert.Equal("noisy1 1", Removed(LogRetention.Choose(files, none, Roomy, 20 * Day)));
        Assert.Equal(
            "big1 7, noisy1 3",
            Removed(LogRetention.Choose(files, none, new(20L << 30, -20L << 30, 0), 20 * Day))
        );
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    // One a day, up to day 20.
    private static IEnumerable<KeptFile> Files(string service, int days, long mebibytes, LogLimits? limits = null) =>
        Enumerable
            .Range(21 - days, days)
            .Select(day => new KeptFile(
                new()
                {
                    Id = service,
                    Instance = $"{service}_1",
                    Limits = limits,
                },
                day,
                day * Day,
                day * Day,
                mebibytes << 20
            ));

    private static string Removed(List<KeptFile> files) =>
        string.Join(
            ", ",
            files.CountBy(it => it.Service).Select(it => $"{it.Key} {it.Value}").Order(StringComparer.Ordinal)
        );

    private static async Task<string> ReadAsync(LogArchive archive, string id, bool isKnown, LogQuery query)
    {
        var text = new StringBuilder();
        await foreach (var chunk in archive.ReadAsync(id, isKnown, query, Cancel))
            text.Append(Encoding.UTF8.GetString(chunk.Data.Span));
        return text.ToString();
    }

    // The line "a" is of day 1, and so on.
    private static void Append(ArchiveStore store, long start, string letters)
    {
        var owner = new LogOwner
        {
            Id = "id",
            Instance = "web1_1",
            Limits = new() { KeepMs = 21 * Day },
        };
        var text = Encoding.UTF8.GetBytes($"{letters.Replace(' ', '\n')}\n");
        store.Append(
            new()
            {
                Owner = owner,
                Start = start,
                Next = start + text.Length,
            },
            text,
            [.. letters.Split(' ').Select(it => (it[0] - 'a' + 1) * Day)]
        );
    }

    private string Store(params string[] blocks)
    {
        var store = new ArchiveStore(_folder);
        foreach (var letters in blocks)
            Append(store, store.Find("id")?.Next ?? 0, letters);
        return Path.Combine(_folder, "web1", "id.1.zst");
    }

    private async Task<string> ReadStoredAsync(LogQuery query) =>
        (await ReadAsync(new(_folder, picket: null!), "id", isKnown: false, query)).Replace('\n', ' ').TrimEnd();
}
