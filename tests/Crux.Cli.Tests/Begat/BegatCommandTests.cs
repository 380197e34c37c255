using System.Text;
using Crux.Daemon;
using Crux.Node.Tests.Systems;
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

    private readonly SystemsFlock _flock = new([.. BuiltInSystems.List.Where(system => system.Name is "info" or "pastiche" or "muster")]);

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
        Assert.Matches("would build body: text changed\n.*may build out/: it depends on body", await BuildAsync("second", "bye", "--why", "out"));
        Assert.Contains("\"text\" -> \"body\"", await BuildAsync("second", "bye", "--graph"));
        Assert.StartsWith("{\"built\":2,\"fetched\":0,\"current\":0,\"failed\":0,\"published\":[\"web1_2\"]", await BuildAsync("second", "bye", "--json"));

        // Every record now names the first build's output, and also so many others that the history is over its limit.
        var records = (await info.ListAsync("begat/", Cancel)).Entries.OrderBy(entry => entry.Revision).ToList();
        var filler = new InfoWrite("begat/old", [.. records[0].Value.Span, .. Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(" " + new string('a', 64), 4_000)))]);
        await info.CommitAsync(new([], [filler, .. records.Select(entry => new InfoWrite(entry.Key, [.. entry.Value.Span[..^64], .. records[0].Value.Span[^64..]]))]), Cancel);
        Assert.EndsWith("2 built, 0 fetched, 0 current.\n", await BuildAsync("third", "bye"));
        Assert.Null(await info.GetAsync(filler.Key, Cancel));
    }

    private async Task<string> BuildAsync(string machine, string text, params string[] more)
    {
        var folder = Directory.CreateDirectory(Path.Join(_flock.Folder, machine)).FullName;
        File.WriteAllText(Path.Join(folder, "Begatfile"), Rules, Encoding.Unicode);
        File.WriteAllText(Path.Join(folder, "text"), text);
        var run = await Transcript.OfAsync(["begat", "-C", folder, "--socket", _flock[1].SocketPath, "--operator-key", _flock.KeyPath, "--timeout", "1m", .. more]);
        Assert.True(run.Code == ExitCode.Ok, run.Out + run.Error);
        return run.Out;
    }
}
