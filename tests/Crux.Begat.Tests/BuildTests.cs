using System.Diagnostics;
using System.Runtime.InteropServices;
using Crux.Begat.Rules;
using Crux.Begat.Storage;

namespace Crux.Begat.Tests;

public sealed class BuildTests : IDisposable
{
    private const string Chain = """
        let sources = glob("*.txt")
        build "%.up" from "%.txt" { run "tr a-z A-Z < ${in} > ${out}" }
        build "all" "out/" from replace(sources, "%.txt", "%.up") { run "cat ${in} > all; cp all out/run; chmod +x all out/run" }
        """;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(200);

    private readonly string _root = Directory.CreateTempSubdirectory("crux-").FullName;

    public void Dispose() => Workspace.Delete(_root);

    [Fact]
    public async Task Only_changed_content_runs_a_recipe()
    {
        Write("a.txt", "a");
        Write("b.txt", "b");
        Assert.Equal("Built Built Skipped", await BuildAsync(Chain, isDryRun: true));
        Assert.Equal("Built Built Built", await BuildAsync(Chain));
        Write("a.txt", "a");
        Assert.Equal("Current Current Current", await BuildAsync(Chain));

        var written = File.GetLastWriteTimeUtc(In("a.txt"));
        Write("a.txt", "A");
        File.SetLastWriteTimeUtc(In("a.txt"), written);
        Assert.Equal("a.txt changed", (await RunAsync(Chain, isDryRun: true))[0].Reason);
        Assert.Equal("Built Current Current", await BuildAsync(Chain));
        Assert.Equal("Built Built Current", await BuildAsync(Chain.Replace("a-z A-Z", "a-y A-Y")));

        File.Delete(In("all"));
        Write("out/run", "edited");
        Assert.Equal("Current Current Fetched", await BuildAsync(Chain));
        Assert.All([In("all"), In("out/run")], path =>
            Assert.Equal(
                ("AB", true),
                (File.ReadAllText(path), File.GetUnixFileMode(path).HasFlag(UnixFileMode.UserExecute))
            )
        );

        File.Delete(In("a.up"));
        Array.ForEach(Directory.GetFiles(In(".begat/v1/files")), path => File.WriteAllText(path, "damaged"));
        File.AppendAllText(In(".begat/v1/history"), "torn");
        Assert.Equal(("Current Current Current", false), (await BuildAsync(Chain), File.Exists(In("a.up"))));
        Write("c.txt", "c");
        Assert.Equal(("Built Current Built Built", "ABC"), (await BuildAsync(Chain), File.ReadAllText(In("all"))));
    }

    [Fact]
    public async Task A_step_has_the_key_under_which_release_0_2_0_cached_it()
    {
        Assert.SkipUnless(RuntimeInformation.OSArchitecture == Architecture.X64, "The processor is part of a key.");
        Write("a b.txt", "é");
        await BuildAsync(
            """
            build "x" "y" from "a b.txt" {
              env B = "2"
              env A = "1"
              pass "HOME"
              run "cat ${in} > ${out.first}; touch y"
            }
            """
        );
        Assert.Equal(
            "37175d9e45542b708d4fa30af32568870c176e36fec4675974719f3063000a16",
            File.ReadAllText(In(".begat/v1/history")).Split('\0')[1]
        );
    }

    [Fact]
    public void A_known_digest_is_dropped_when_its_file_changes_before_a_build_or_while_recipes_run()
    {
        // As if the files were old enough to be remembered.
        KnownDigests Open() => new(new RecordFile(In("hashes")), _root, openedNs: long.MaxValue);
        string[] names = ["kept", "before", "during", "deleted"];
        Array.ForEach(names, name => Write(name, "1"));
        var first = Open();
        var one = Assert.Single(names.Select(first.DigestOf).Distinct());
        first.Save();

        Write("before", "22");
        var second = Open();
        Assert.Equal([true, false, true, true], names.Select(second.HasSeen));
        var two = second.DigestOf("before");
        second.ExpectChanges();
        Write("during", "22");
        File.Delete(In("deleted"));

        Assert.NotEqual(one, two);
        Assert.Equal([one, two, two, null], names.Select(second.DigestOf));
        Assert.False(second.HasSeen("deleted"));
    }

    [Fact]
    public async Task Names_stay_names()
    {
        string[] names = ["\"q\" 'q'", "$(touch x) $HOME `id`", "-n", "100%", "a b*", "new\nline"];
        Array.ForEach(names, name => Write(name + ".txt", name));
        await BuildAsync(Chain);
        Assert.Equal(string.Concat(names).ToUpperInvariant(), File.ReadAllText(In("all")));
    }

    [Theory]
    [InlineData("cat other > a", false, "No such file")]
    [InlineData("cat ROOT/other > a", true, "No such file")]
    [InlineData("touch a /usr/begat-test", true, "Read-only")]
    [InlineData("touch a; false && true\" run \"true", false, "line 1 exited with 1")]
    [InlineData("cat > a <<END\" run \"no-command\" run \"END", false, "not found")]
    [InlineData("touch a; false; true", false, "exited with 1")]
    [InlineData("touch b", false, "did not write a")]
    public async Task A_failed_recipe_leaves_no_output_and_no_record(string recipe, bool inBubblewrap, string message)
    {
        Write("other", "not declared");
        var results = await RunAsync(
            $"build \"a\" {{ run \"{recipe.Replace("ROOT", _root)}\" }}\nbuild \"z\" from \"a\" {{ run \"touch z\" }}",
            inBubblewrap: inBubblewrap
        );
        Assert.Equal([StepState.Failed, StepState.Skipped], results.Select(result => result.State));
        Assert.Contains(message, results[0].Reason + results[0].Output);
        AssertOnly("other");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_interrupted_recipe_leaves_no_output_and_no_record(bool inBubblewrap)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var build = RunAsync(
            "build \"a\" { run \"echo half > a; sleep 600\" }",
            inBubblewrap: inBubblewrap,
            stop: stop
        );
        SpinWait.SpinUntil(() =>
            build.IsCompleted || Directory.GetFiles(_root, "a", SearchOption.AllDirectories).Length > 0
        );
        Assert.Contains("Another build", Assert.Throws<BuildException>(() => new Workspace(_root)).Message);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => build);
        AssertOnly();
    }

    [Fact]
    public async Task A_folder_of_sources_is_not_replaced_and_old_builds_are_forgotten()
    {
        Write("out/mine", "keep");
        Assert.Equal(("Failed", "keep"), (await BuildAsync(Chain), File.ReadAllText(In("out/mine"))));
        for (var round = 0; round < 9; round++)
            await BuildAsync($"build \"a\" {{ run \"echo {round} > a\" }}");
        Assert.Equal(4, Directory.GetFiles(In(".begat/v1/files")).Length);
    }

    [Theory]
    [InlineData("src/mine")]
    [InlineData("src")]
    public async Task A_renamed_output_folder_replaces_no_source(string source)
    {
        Write(source, "keep");
        Assert.Equal("Built", await BuildAsync("""build "a" "gen/" { run "touch a gen/a" }"""));
        Assert.Equal(
            ("Failed", "keep"),
            (await BuildAsync("""build "a" "src/" { run "touch a src/a" }"""), File.ReadAllText(In(source)))
        );
        Assert.Equal("Built", await BuildAsync("""build "gen/" { run "true" }"""));
        Assert.Empty(Directory.GetFiles(In("gen")));
    }

    [Fact]
    public async Task A_glob_gives_the_same_files_after_a_build_and_refuses_unknown_wildcards()
    {
        const string Rules = """
            let sources = glob("*.txt")
            build "%.up.txt" from "%.txt" { run "cp ${in} ${out}" }
            build "all.txt" from replace(sources, "%.txt", "%.up.txt") { run "echo ${sources} > ${out}" }
            """;
        Write("a.txt", "a");
        Assert.Equal(("Built Built", "Current Current"), (await BuildAsync(Rules), await BuildAsync(Rules)));
        Assert.Contains(
            "only wildcards",
            (await Assert.ThrowsAsync<BuildException>(() => BuildAsync(Rules.Replace("*.txt", "[ab].txt"))))
                .Errors[0]
                .Message
        );
    }

    [Fact]
    public async Task The_commands_of_a_recipe_share_one_shell_and_may_have_several_lines()
    {
        await BuildAsync("""build "a" { run "word='b  c' # set" run "cat > a <<END\nit's $word\nEND" }""");
        Assert.Equal("it's b  c\n", File.ReadAllText(In("a")));
    }

    [Fact]
    public async Task A_tool_is_hashed_where_the_recipe_finds_it()
    {
        foreach (var version in new[] { "1", "2" })
        {
            Write("bin/cat", $"echo {version}");
            File.SetUnixFileMode(
                In("bin/cat"),
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
            await RunAsync(
                $"build \"a\" {{\nenv PATH = \"{In("bin")}\"\ntool \"cat\"\nrun \"cat > a\"\n}}",
                inBubblewrap: false
            );
            Assert.Equal(version + "\n", File.ReadAllText(In("a")));
        }
    }

    [Theory]
    [InlineData("touch src/$odd.c")]
    [InlineData("mkdir src/$odd; touch src/$odd/b.c")]
    public async Task A_glob_refuses_a_name_that_is_not_UTF8_instead_of_leaving_it_out(string script)
    {
        Write("src/a.c", "");
        using var shell = Process.Start("sh", ["-ec", $"cd {_root}; odd=$(printf 'caf\\351'); {script}"]);
        await shell.WaitForExitAsync(TestContext.Current.CancellationToken);

        var problem = await Assert.ThrowsAsync<BuildException>(() =>
            RunAsync("build \"all\" from glob(\"src/**/*.c\") { run \"touch all\" }")
        );
        Assert.Contains("not valid UTF-8", problem.Message, StringComparison.Ordinal);
        Assert.Equal(
            "Built",
            await BuildAsync("build \"all\" from glob(\"src/**/*.c\", \"!src/caf*\") { run \"touch all\" }")
        );
    }

    [Theory]
    [InlineData("touch $odd; mkdir d$odd; touch d$odd/a", StepState.Built)]
    [InlineData("touch out/$odd", StepState.Failed)]
    [InlineData("ln -s $odd out/link", StepState.Failed)]
    public async Task A_name_that_is_not_UTF8_fails_a_step_only_in_its_output_and_never_the_next_build(
        string script,
        StepState state
    )
    {
        var result = Assert.Single(
            await RunAsync($"build \"out/\" {{ run \"mkdir -p out; odd=$(printf 'caf\\\\351'); {script}\" }}")
        );

        Assert.Equal(
            (state, state == StepState.Failed),
            (result.State, result.Reason.Contains("not valid UTF-8", StringComparison.Ordinal))
        );
        Assert.Equal("Built", await BuildAsync("build \"next\" { run \"touch next\" }"));
    }

    [Fact]
    public async Task A_build_with_nothing_to_do_is_skipped_only_until_anything_that_it_looked_at_changes()
    {
        string[] changes =
        [
            "",
            "touch -r a.txt then; echo A >a.txt; touch -r then a.txt",
            "echo new >new.txt",
            "rm all",
            "echo edited >a.up",
            "mv b.up gone",
            "chmod +x b.txt",
            "touch a.alt",
            "echo >>second/tool",
            "cp second/tool first/tool",
        ];
        const string Rules = """
            build "%.up" from "%.txt" { run "tr a-z A-Z < ${in} > ${out}" }
            build "%.up" from "%.alt" { run "touch ${out}" }
            let sources = glob("*.txt")
            build "all" from replace(sources, "%.txt", "%.up") {
              run "cat ${in} > all"
              env PATH = "ROOT/first:ROOT/second:/usr/bin:/bin"
              tool "tool"
            }
            """;

        await Task.WhenAll(changes.Select((change, index) => CheckAsync(In($"{index}"), change)));

        static async Task CheckAsync(string root, string change)
        {
            var cancel = TestContext.Current.CancellationToken;
            var text = Rules.Replace("ROOT", Directory.CreateDirectory(root).FullName);
            await ShellAsync("mkdir first second; touch second/tool; echo a >a.txt; echo b >b.txt");
            // Until the files are old enough for their stamps to be trusted.
            for (var watch = Stopwatch.StartNew(); IdleRecord.CountCurrent(root, text, []) is null; )
            {
                Assert.True(watch.Elapsed < TimeSpan.FromMinutes(1));
                using var files = new Workspace(root);
                var graph = BuildGraph.Read(text, [], files.Glob, files.Exists);
                files.NoteIdle(
                    text,
                    [],
                    await Builder.RunAsync(graph, files, new(new Sandbox(root, false).RunAsync), cancel)
                );
                await Task.Delay(LookPeriod, cancel);
            }
            Assert.Null(IdleRecord.CountCurrent(root, text + " ", []));
            Assert.Null(IdleRecord.CountCurrent(root, text, ["a.up"]));

            await ShellAsync(change);

            Assert.Equal((change, change.Length == 0 ? 3 : null), (change, IdleRecord.CountCurrent(root, text, [])));

            async Task ShellAsync(string script)
            {
                using var shell = Process.Start("sh", ["-ec", $"cd {root}; {script}"]);
                await shell.WaitForExitAsync(cancel);
                Assert.Equal(0, shell.ExitCode);
            }
        }
    }

    private void AssertOnly(params string[] names) =>
        Assert.Equal(
            names,
            Directory
                .GetFiles(_root, "*", SearchOption.AllDirectories)
                .Select(Path.GetFileName)
                .Except(["lock", ".gitignore"])
        );

    private string In(string name) => Path.Combine(_root, name);

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(In(name))!);
        File.WriteAllText(In(name), text);
    }

    private async Task<string> BuildAsync(string text, bool isDryRun = false) =>
        string.Join(' ', (await RunAsync(text, isDryRun)).Select(result => result.State));

    private async Task<List<StepResult>> RunAsync(
        string text,
        bool isDryRun = false,
        bool inBubblewrap = true,
        CancellationTokenSource? stop = null
    )
    {
        using var files = new Workspace(_root);
        var options = new BuildOptions(new Sandbox(_root, inBubblewrap).RunAsync) { IsDryRun = isDryRun };
        return await Builder.RunAsync(
            BuildGraph.Read(text, [], files.Glob, files.Exists),
            files,
            options,
            stop?.Token ?? TestContext.Current.CancellationToken
        );
    }
}
