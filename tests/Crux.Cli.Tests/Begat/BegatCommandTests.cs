using System.Diagnostics;
using System.Text;
using Crux.Contracts.Info;
using Crux.Daemon;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Store;

namespace Crux.Cli.Tests.Begat;

public sealed class BegatCommandTests : IAsyncDisposable
{
    private const string Rules = """
        build "body" from "text" { run "sed 's/^/echo /' text > body" }
        build "out/" from "body" {
          run "(echo '#!/bin/sh'; cat body) > out/run"
          publish web1
        }
        """;

    private readonly SystemsFlock _flock = new([
        .. BuiltInSystems.List.Where(system => system.Name is "info" or "pastiche" or "muster"),
    ]);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _flock.DisposeAsync();

    [Fact]
    public async Task A_second_machine_builds_nothing_a_change_is_published_and_a_forged_record_is_ignored()
    {
        await _flock.StartAsync(1);
        await _flock.SealAsync();
        var info = _flock[1].GetSystem<IGroupInfo>();
        await info.WhenCreatedAsync(Cancel);
        Assert.Contains("was not published", await BuildAsync("first", "hello", "--local"));
        Assert.EndsWith("0 built, 0 fetched, 2 current. Published web1_1.\n", await BuildAsync("first", "hello"));
        Assert.EndsWith("0 built, 1 fetched, 1 current.\n", await BuildAsync("second", "hello"));
        Assert.Equal("#!/bin/sh\necho hello", File.ReadAllText(Path.Join(_flock.Folder, "second/out/run")));
        Assert.Matches(
            "would build body: text changed\n.*may build out/: it depends on body",
            await BuildAsync("second", "bye", "--why", "out")
        );
        Assert.Contains("\"text\" -> \"body\"", await BuildAsync("second", "bye", "--graph"));
        Assert.StartsWith(
            "{\"built\":2,\"fetched\":0,\"current\":0,\"failed\":0,\"published\":[\"web1_2\"]",
            await BuildAsync("second", "bye", "--json")
        );

        // Every record now names the first build's output, and also so many others that the history is over its limit.
        var records = (await info.ListAsync("begat/", Cancel)).Entries.OrderBy(entry => entry.Revision).ToList();
        var filler = new InfoWrite(
            "begat/old",
            [
                .. records[0].Value.Span,
                .. Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(" " + new string('a', 64), 4_000))),
            ]
        );
        await info.CommitAsync(
            new(
                [],
                [
                    filler,
                    .. records.Select(entry => new InfoWrite(
                        entry.Key,
                        [.. entry.Value.Span[..^64], .. records[0].Value.Span[^64..]]
                    )),
                ]
            ),
            Cancel
        );
        Assert.EndsWith("2 built, 0 fetched, 0 current.\n", await BuildAsync("third", "bye"));
        Assert.Null(await info.GetAsync(filler.Key, Cancel));
    }

    [Fact]
    public async Task Older_sources_are_not_published_as_the_next_version()
    {
        await _flock.StartAsync(1);
        await _flock.SealAsync();
        await _flock[1].GetSystem<IGroupInfo>().WhenCreatedAsync(Cancel);
        await BuildAsync("plain", "one");
        await BuildAsync("plain", "two");
        Assert.Contains("the same bytes as web1_1, which web1_2 has replaced", await RefusedAsync("plain", "one"));

        await GitAsync("git init -q ahead; cd ahead; commit 2026-01-01; git clone -q . ../behind; commit 2026-01-02");
        Assert.Contains("Published web1_3", await BuildAsync("ahead", "three"));
        Assert.Contains("web1_3 is from the later commit", await RefusedAsync("behind", "never built"));

        // A descendant is newer whatever its date says, also if it undoes a change.
        await GitAsync("cd ahead; commit 2025-01-01");
        Assert.Contains("Published web1_4", await BuildAsync("ahead", "one"));
        await GitAsync("cd ahead; git checkout -q HEAD~1");
        Assert.Contains("web1_4 is from the later commit", await RefusedAsync("ahead", "three"));
        Assert.Contains("Published web1_5", await BuildAsync("ahead", "three", "--publish-older"));
    }

    private async Task GitAsync(string script)
    {
        const string Commit = """
            commit() {
              GIT_COMMITTER_DATE=$1T12:00:00Z git -c user.name=test -c user.email=test@example.test commit -q --allow-empty -m $1
            }
            """;
        using var shell = Process.Start(
            new ProcessStartInfo("sh", ["-ec", $"{Commit}\n{script}"]) { WorkingDirectory = _flock.Folder }
        )!;
        await shell.WaitForExitAsync(Cancel);
        Assert.Equal(0, shell.ExitCode);
    }

    private async Task<string> RefusedAsync(string machine, string text)
    {
        var run = await RunAsync(machine, text, []);
        Assert.Equal(ExitCode.No, run.Code);
        return run.Error;
    }

    private async Task<string> BuildAsync(string machine, string text, params string[] more)
    {
        var run = await RunAsync(machine, text, more);
        Assert.True(run.Code == ExitCode.Ok, run.Out + run.Error);
        return run.Out;
    }

    private Task<Transcript> RunAsync(string machine, string text, string[] more)
    {
        var folder = Directory.CreateDirectory(Path.Join(_flock.Folder, machine)).FullName;
        File.WriteAllText(Path.Join(folder, "Begatfile"), Rules, Encoding.Unicode);
        File.WriteAllText(Path.Join(folder, "text"), text);
        return Transcript.OfAsync([
            "begat",
            "-C",
            folder,
            "--socket",
            _flock[1].SocketPath,
            "--operator-key",
            _flock.KeyPath,
            "--timeout",
            "1m",
            .. more,
        ]);
    }
}
