using System.Security.Cryptography;
using Crux.Cli.Text;
using Crux.Contracts.Files;
using Crux.Daemon;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Pastiche;

namespace Crux.Cli.Tests.Files;

public sealed class FilesCommandTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_file_goes_in_from_another_machine_and_comes_out_of_any_node()
    {
        await using var flock = new SystemsFlock([.. BuiltInSystems.List.Where(system => system.Name == "pastiche")]);
        await flock.StartAsync(3);
        string[] remote =
        [
            "--host",
            flock[1].Address.ToString(),
            "--node-id",
            flock[1].Id.ToString(),
            "--operator-key",
            flock.KeyPath,
        ];
        Task<Transcript> LocalAsync(params string[] words) =>
            Transcript.OfAsync([.. words, "--socket", flock[2].SocketPath, "--timeout", "1m"]);
        var (source, target) = (Path.Join(flock.Folder, "source"), Path.Join(flock.Folder, "target"));
        // More than the 30 MB that Kestrel allows a request by default.
        var content = new byte[32_000_001];
        new Random(1).NextBytes(content);
        await File.WriteAllBytesAsync(source, content, Cancel);
        var sum = $"sha256:{Convert.ToHexStringLower(SHA256.HashData(content))}";

        var missing = await LocalAsync("files", "get", sum, "--out", target);
        Assert.Equal((ExitCode.No, false), (missing.Code, File.Exists(target)));
        Assert.Equal(ExitCode.No, (await LocalAsync("files", "where", sum)).Code);

        var put = await Transcript.OfAsync(["files", "put", source, "--timeout", "1m", .. remote]);
        Assert.Equal((ExitCode.Ok, sum + "\n"), (put.Code, put.Out));
        Assert.Equal(
            """["n1","n2","n3"]""",
            (await LocalAsync("files", "where", sum, "--json")).Json.GetProperty("holders").GetRawText()
        );
        Assert.Matches($@"{sum} +32\.0 MB +n1, n2, n3", (await LocalAsync("files", "ls")).Out);
        Assert.Equal(
            sum,
            (await LocalAsync("files", "put", source, "--json")).Json.GetProperty("checksum").GetString()
        );

        await File.WriteAllTextAsync(target, "old", Cancel);
        Assert.Equal(
            ExitCode.Ok,
            (await Transcript.OfAsync(["files", "get", sum, "--out", target, "--timeout", "1m", .. remote])).Code
        );
        Assert.True(content.AsSpan().SequenceEqual(File.ReadAllBytes(target)));

        // This is what the program gets for a name that is not UTF-8.
        Assert.Contains(
            "Argument 5 is not valid UTF-8",
            (await LocalAsync("files", "get", sum, "--out", $"{target}\uFFFD")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "Name a regular file",
            (await LocalAsync("files", "get", sum, "--out", flock.Folder)).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "is a directory",
            (await LocalAsync("files", "put", flock.Folder)).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "There is no file",
            (await LocalAsync("files", "put", source + "x")).Error,
            StringComparison.Ordinal
        );
        Assert.Equal(ExitCode.Usage, (await LocalAsync("files", "where", "sha256:12")).Code);

        Assert.Matches("pinned +2 +n1, n3", (await LocalAsync("files", "pin", sum, "--on", "name != \"n2\"")).Out);
        Assert.Contains("It is pinned", (await LocalAsync("files", "rm", sum)).Error, StringComparison.Ordinal);
        var partly = await LocalAsync("files", "rm", sum, "--on", "n1, n2", "--json");
        Assert.Equal(ExitCode.Refused, partly.Code);
        Assert.Equal(
            ["failed", "removed"],
            partly.Json.GetProperty("nodes").EnumerateArray().Select(node => node.GetProperty("outcome").GetString())
        );
        Assert.Matches("held +3 +n1, n2, n3", (await LocalAsync("files", "preload", sum)).Out);
        await File.WriteAllTextAsync(
            await flock[3].GetSystem<IPastiche>().FetchAsync(Checksum.Parse(sum), Cancel),
            "damaged",
            Cancel
        );
        Assert.Matches(@"intact +2 +n1, n2\s+repaired +1 +n3", (await LocalAsync("files", "verify", sum)).Out);
        Assert.Equal(ExitCode.Usage, (await LocalAsync("files", "preload", sum, "--on", "n7")).Code);
        Assert.Equal(ExitCode.No, (await LocalAsync("files", "preload", sum, "--on", "label(gpu)")).Code);
        await LocalAsync("files", "unpin", sum);
        Assert.Equal(
            (ExitCode.Ok, ExitCode.No),
            ((await LocalAsync("files", "rm", sum)).Code, (await LocalAsync("files", "rm", sum)).Code)
        );
    }

    [Fact]
    public void Progress_shows_a_bar_the_recent_rate_and_the_time_left()
    {
        var meter = new TransferMeter(0, TimeSpan.Zero);

        Assert.Matches(
            @"^\[###-{9}\] 25% of 40.0 MB, 1.0 MB/s, 30 ?s left$",
            meter.Describe(10_000_000, 40_000_000, TimeSpan.FromSeconds(10))
        );
        Assert.Equal("20.0 MB, 5.0 MB/s", meter.Describe(20_000_000, 0, TimeSpan.FromSeconds(12)));
    }
}
