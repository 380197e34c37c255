using System.Text;
using Crux.Backups.Repository;
using Crux.Backups.Volumes;

namespace Crux.Backups.Tests;

public sealed class FileFidelityTests : IDisposable
{
    private const string OddEntries = """
        mkdir data; cd data; odd=$(printf 'caf\351 \\"\n.')
        mkdir "$odd"; echo row >"$odd/$odd"; ln -s "$odd/$odd" link; ln -s -- "-$odd" "$odd/link$odd"; ln -s plain plain; mkfifo pipe
        find . -exec touch -h -d @5000 {} +
        """;

    private const string Describe = "find data -printf '%p %y %m %U %T@ %l\\n' | LC_ALL=C sort";

    // It keeps about 150 entries, and none for long.
    private const string Churn = """
        python3 -c 'import itertools, os
        for n in itertools.count():
            open(f"data/f{n}", "w").write("x"); os.mkdir(f"data/d{n}"); os.symlink("x", f"data/l{n}")
            if n >= 50: os.unlink(f"data/f{n - 50}"); os.rmdir(f"data/d{n - 50}"); os.unlink(f"data/l{n - 50}")' >/dev/null 2>&1 &
        trap "kill $!" EXIT
        until [ -n "$(ls data | grep 'f[0-9][0-9][0-9]')" ]; do :; done
        """;

    private readonly ScriptFolder _folder = new();

    [Fact]
    public async Task Names_and_link_targets_that_are_not_text_come_back_from_restic_byte_for_byte()
    {
        await _folder.RunAsync("source", OddEntries);
        var before = await _folder.SurveyAsync("source");
        await _folder.RunAsync(
            "source",
            "restic --no-cache init; restic --no-cache backup data; restic --no-cache restore latest -t ../copy"
        );
        var isAltered = await _folder.RunAsync("source", Describe) != await _folder.RunAsync("copy", Describe);
        Assert.Equal(isAltered, (await _folder.SurveyAsync("copy")).Hash != before.Hash);

        await _folder.RunAsync("copy", VolumeScripts.MendLinks, before.RawLinks.ToArray());

        Assert.Equal(await _folder.RunAsync("source", Describe), await _folder.RunAsync("copy", Describe));
        Assert.Equal(before.Hash, (await _folder.SurveyAsync("copy")).Hash);
    }

    [Fact]
    public async Task Files_that_vanish_excuse_a_backup_only_while_the_instance_runs()
    {
        await _folder.RunAsync("source", "mkdir data; restic --no-cache init");
        // It ends with the first run that has met such a file.
        var lines = await _folder.RunAsync(
            "source",
            $"{Churn}\nwhile restic --no-cache backup --json --force data >../out 2>&1; do :; done; cat ../out"
        );

        Assert.True((await ErrorsInAsync(lines, filesMayVanish: true)).AreAllExcused, lines);
        Assert.False((await ErrorsInAsync(lines, filesMayVanish: false)).AreAllExcused);
    }

    [Theory]
    [InlineData("""{"Op":"open","Path":"data/a","Err":13}""")]
    [InlineData("""{"Op":"read","Path":"data/a","Err":5}""")]
    [InlineData("""{"message":"open data/a: permission denied"}""")]
    public async Task A_file_that_is_there_and_can_not_be_read_is_never_excused(string error)
    {
        var lines = $$"""
            {"message_type":"error","error":{"Op":"lstat","Path":"data/b","Err":2},"during":"archival","item":"/volumes/data/b"}
            {"message_type":"error","error":{{error}},"during":"archival","item":"/volumes/data/a"}
            """;
        var errors = await ErrorsInAsync(lines, filesMayVanish: true);

        Assert.False(errors.AreAllExcused);
        Assert.Contains("can't read /volumes/data/a", ResticOutput.Summarize(errors.Messages));
    }

    [Fact]
    public async Task A_path_that_is_too_long_is_named_and_the_rest_is_staged_saved_and_restored()
    {
        await _folder.RunAsync(
            "source",
            $"mkdir data; echo row >data/rows\n{ScriptFolder.MakeLongPath}\nrestic --no-cache init"
        );
        var survey = await _folder.SurveyAsync("source");
        Assert.Equal(1, survey.MissingCount);
        Assert.Matches("^The path data/deep/d+\\.\\.\\.d+ has over 4080 bytes", survey.FirstMissing);

        var stage = $"mkdir data; SOURCE={_folder.Root}/source\n{VolumeScripts.Stage}";
        Assert.EndsWith("done\n", await _folder.RunAsync("copy", stage, "frozen 0\n"u8.ToArray()));
        var (code, output, _) = await _folder.TryRunAsync("source", "restic --no-cache backup --json data 2>&1");
        Assert.Equal(3, code);
        Assert.True((await ErrorsInAsync(Encoding.UTF8.GetString(output), filesMayVanish: false)).AreAllExcused);
        // With a longer way there, the deepest folders no longer fit.
        var far = new string('f', 250);
        (_, output, _) = await _folder.TryRunAsync(far, "restic --no-cache restore latest --target . 2>&1");
        Assert.True((await ErrorsInAsync(Encoding.UTF8.GetString(output), filesMayVanish: false)).AreAllExcused);
        Assert.Equal("row\nrow\n", await _folder.RunAsync("", $"cat copy/data/rows {far}/data/rows"));
    }

    [Fact]
    public async Task A_measurement_that_fails_gives_no_size()
    {
        await _folder.RunAsync("source", "mkdir data; head -c 1M /dev/zero >data/rows; touch 'data/new\nline'");
        Assert.InRange(long.Parse(await _folder.RunAsync("source", VolumeScripts.Measure), null), 1 << 20, 2 << 20);

        foreach (
            var du in new[]
            {
                "exit 137",
                "echo \"du: cannot read directory './data/a': Input/output error\" >&2; printf '0\\ttotal\\n'",
            }
        )
            Assert.Equal(
                1,
                (await _folder.TryRunAsync("source", $"du() {{ {du}; }}\n{VolumeScripts.Measure}")).ExitCode
            );
    }

    [Fact]
    public void A_survey_reads_any_output_the_same_in_any_pieces_and_in_any_order()
    {
        byte[] alphabet = [.. "fLE ./\n"u8, 0xE9, 0xEF, 0xBF, 0xBD];
        for (var seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            byte[] Field() => [.. random.GetItems(alphabet, random.Next(6))];
            var entries = Enumerable
                .Range(0, 6)
                .Select(_ => (byte[])[.. Field(), .. " ./"u8, .. Field(), 0, .. Field(), 0])
                .ToArray();
            TreeSurvey whole = new(),
                pieces = new();

            whole.Add([.. entries.SelectMany(entry => entry)]);
            random.Shuffle(entries);
            foreach (var piece in entries.SelectMany(entry => entry).Chunk(random.Next(1, 9)))
                pieces.Add(piece);

            Assert.Equal(
                (whole.Hash, whole.MissingCount, whole.RawLinks.Length),
                (pieces.Hash, pieces.MissingCount, pieces.RawLinks.Length)
            );
        }
    }

    public void Dispose() => _folder.Dispose();

    private static async Task<ResticErrors> ErrorsInAsync(string lines, bool filesMayVanish)
    {
        var errors = new ResticErrors(filesMayVanish);
        using var output = new MemoryStream(Encoding.UTF8.GetBytes(lines));
        await ResticOutput.FollowBackupAsync(output, (_, _) => { }, errors.Add, TestContext.Current.CancellationToken);
        return errors;
    }
}
