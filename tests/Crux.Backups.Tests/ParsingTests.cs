using System.Text.Json;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Khan;

namespace Crux.Backups.Tests;

public sealed class ParsingTests
{
    [Theory]
    [InlineData("\uFEFF S3:HTTPS://S3.Example:443/backups/prod/\r\n", "s3:https://s3.example/backups/prod")]
    [InlineData("http://[::1]:9000/b", "s3:http://[::1]:9000/b")]
    [InlineData("/srv//backups/", "/srv/backups")]
    public void A_target_has_one_spelling(string text, string expected) =>
        Assert.Equal(expected, TargetRules.Normalize(text));

    [Theory]
    [InlineData("https://s3.example")]
    [InlineData("https://key:hidden@s3.example/b")]
    [InlineData("sftp:host:/hidden")]
    [InlineData("rclone:hidden:b")]
    [InlineData("hidden/folder")]
    [InlineData("/")]
    public void Any_other_target_is_refused_and_not_repeated(string text) =>
        Assert.DoesNotContain("hidden", Assert.Throws<FormatException>(() => TargetRules.Normalize(text)).Message);

    [Theory]
    [InlineData(
        "/srv/b",
        "Fatal: create repository at /srv/b failed: mkdir /srv/b: read-only file system",
        "'ReadWritePaths=/srv/b'"
    )]
    [InlineData("/srv/a b", "Read-only file system : '/srv/a b/locks/1f'", "'ReadWritePaths=\"/srv/a b\"'")]
    [InlineData("/srv/b", "Fatal: create repository at /srv/b failed: mkdir /srv/b: permission denied", null)]
    [InlineData("/srv/b", "Fatal: open /volumes/data/a: read-only file system", null)]
    public void Only_a_read_only_target_is_told_with_the_drop_in_of_the_unit(
        string folder,
        string messages,
        string? line
    )
    {
        var text = new Restic(new() { Repository = folder }, new(), "n1").Explain("init", messages, "").Message;

        Assert.Equal(line is not null, text.Contains("fulcrum.service.d/backups.conf", StringComparison.Ordinal));
        Assert.Contains(line ?? "failed on n1", text);
    }

    [Fact]
    public void Any_text_is_refused_or_becomes_a_target_that_reads_as_itself()
    {
        string[] parts =
        [
            "s3:",
            "https://",
            "http://",
            "/",
            "/",
            "a",
            "b.example",
            ":9",
            "@",
            "?",
            "%2F",
            " ",
            "..",
            "\u00e9",
            "\n",
            "[",
        ];
        var (random, accepted) = (new Random(1), 0);
        for (var round = 0; round < 5_000; round++)
        {
            if (TryNormalize(string.Concat(random.GetItems(parts, random.Next(7)))) is not { } target)
                continue;
            accepted++;
            Assert.Equal(target, TryNormalize(target));
        }
        Assert.InRange(accepted, 100, 4_000);

        static string? TryNormalize(string text)
        {
            try
            {
                return TargetRules.Normalize(text);
            }
            catch (FormatException)
            {
                return null;
            }
        }
    }

    [Fact]
    public void Only_a_snapshot_with_its_receipt_counts_and_those_of_other_programs_are_left_alone()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var (entries, complete, unfinished) = (new List<object>(), new List<Snapshot>(), new List<string>());
            for (var at = 1; at < 9; at++)
            {
                var taken = new Snapshot
                {
                    Id = $"{at:x8}data",
                    Receipt = $"{at:x8}receipt",
                    Subject = "db1.0",
                    UnixMs = at,
                    Flock = "f",
                    Node = "n,1=",
                };
                taken.Volumes.AddRange(["data", "logs"]);
                taken.Bytes = random.NextInt64();
                taken.IsManual = random.Next(2) == 0;
                taken.HasRawLinks = random.Next(2) == 0;
                taken.TreeHash = random.GetHexString(32 * random.Next(2));
                var (hasData, hasReceipt) = (random.Next(3) > 0, random.Next(3) > 0);
                if (hasData)
                    entries.Add(EntryOf(taken.Id, at, SnapshotList.DataCommand("db1.0", "f")));
                if (hasReceipt)
                    entries.Add(
                        EntryOf(
                            taken.Receipt,
                            at,
                            SnapshotList.ReceiptCommand(new(taken) { Id = SnapshotList.ShortId(taken) })
                        )
                    );
                if (hasData && hasReceipt)
                    complete.Add(taken);
                else if (hasData || hasReceipt)
                    unfinished.Add(hasData ? taken.Id : taken.Receipt);
                entries.Add(
                    new
                    {
                        id = $"{at:x8}other",
                        hostname = "db1.0",
                        time = 5,
                    }
                );
            }

            var list = SnapshotList.Parse(JsonSerializer.Serialize(entries.OrderBy(_ => random.Next())));

            Assert.Equal(complete, list.Complete);
            Assert.Equal(unfinished, list.Unfinished.Select(it => it.Id).Order());
        }

        static object EntryOf(string id, int ms, string[] command) =>
            new
            {
                id,
                hostname = "db1.0",
                time = DateTimeOffset.FromUnixTimeMilliseconds(ms),
                tags = command
                    .Where(word => word.StartsWith("--tag=", StringComparison.Ordinal))
                    .SelectMany(word => word[6..].Split(',')),
            };
    }

    [Fact]
    public void The_lines_of_a_list_give_the_schedule_the_limits_and_the_command()
    {
        var list = Read(
            "volume data\nsnapshot every \"0 3 * * *\" in \"Europe/Berlin\" keep 14 freeze 5m\nbefore snapshot \"./dump.sh\" \"-v\" within 2m"
        );
        var settings = Assert.Single(list.Services).Program.Snapshots;
        Assert.Equal(
            "0 3 * * * Europe/Berlin 14 00:05:00 00:02:00",
            $"{settings.Schedule} {settings.Keep} {settings.FreezeLimit} {settings.CommandLimit}"
        );
        Assert.Equal(["./dump.sh", "-v"], settings.Command);
    }

    [Theory]
    [InlineData("", "0 4 * * * 14 00:00:05")]
    [InlineData("snapshot freeze 2m", "0 4 * * * 14 00:02:00")]
    [InlineData("snapshot every \"0 3 * * *\" keep 3", "0 3 * * * 3 00:01:00")]
    [InlineData("snapshot never", " 0 00:01:00")]
    public void A_volume_follows_the_schedule_of_the_target_with_a_short_freeze_unless_its_line_says_otherwise(
        string line,
        string expected
    )
    {
        var own = Assert.Single(Read($"volume data\n{line}").Services).Program.Snapshots;
        var settings = SiteSubjects.Complete(
            own,
            new()
            {
                Schedule = "0 4 * * *",
                Zone = "UTC",
                Keep = 14,
            }
        );
        Assert.Equal(expected, $"{settings.Schedule?.Cron} {settings.Keep} {settings.FreezeLimit}");
    }

    [Theory]
    [InlineData("snapshot never", "no volume")]
    [InlineData("volume data\nsnapshot every \"0 3 * * *\"", "keep")]
    [InlineData("volume data\nsnapshot every \"0 3 * * *\" keep 0", "number of snapshots")]
    [InlineData("volume data\nsnapshot every \"0 33 * * *\" keep 1", "schedule is not valid")]
    [InlineData("volume data\nsnapshot every \"@daily\" keep 1 freeze never", "before snapshot")]
    [InlineData("volume data\nbefore snapshot \"\"", "needs a program")]
    public void A_wrong_line_says_what_is_wrong(string lines, string expected) =>
        Assert.Contains(expected, Assert.Single(Read(lines).Errors).Message);

    [Theory]
    [InlineData("", null)]
    [InlineData("snapshot", true)]
    [InlineData("at \"/d\" snapshot never", false)]
    [InlineData("\nsnapshot never", null)]
    public void A_mount_line_says_whether_snapshots_hold_it(string end, bool? isSaved) =>
        Assert.Equal(isSaved, Assert.Single(Assert.Single(ReadMount(end).Services).Program.Container.Mounts).IsSaved);

    [Theory]
    [InlineData("snapshot read-only")]
    [InlineData("shared snapshot")]
    public void A_mount_that_is_read_only_or_shared_has_no_snapshots(string end) =>
        Assert.Contains("can't have snapshots", Assert.Single(ReadMount(end).Errors).Message);

    [Fact]
    public void Any_words_give_an_error_or_settings_that_keep_a_snapshot()
    {
        string[] words =
        [
            "every",
            "\"@daily\"",
            "keep",
            "0",
            "3",
            "freeze",
            "never",
            "1s",
            "in",
            "\nbefore snapshot",
            "\"x\"",
            "within",
        ];
        var random = new Random(2);
        for (var round = 0; round < 3_000; round++)
        {
            var start = round % 2 == 0 ? "snapshot" : "snapshot every \"@daily\" keep";
            var list = Read($"volume data\n{start} {string.Join(' ', random.GetItems(words, random.Next(5)))}");
            Assert.True(
                list.Errors.Count > 0
                    || list.Services[0].Program.Snapshots
                        is { Keep: 0, Schedule: null }
                            or { Keep: > 0, Schedule: not null }
            );
        }
    }

    private static KhanList ReadMount(string end) =>
        KhanList.Read($"run db1 {{\nimage \"db:1\"\nmount \"/srv/d\" {end}\n}}");

    private static KhanList Read(string lines) => KhanList.Read($"run db1 {{\nexec \"/bin/true\"\n{lines}\n}}");
}
