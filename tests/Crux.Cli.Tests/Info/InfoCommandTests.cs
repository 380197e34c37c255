using System.Text.Json;
using Crux.Cli.Startup;
using Crux.Cli.Text;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Store;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests.Info;

public sealed class InfoCommandTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("info put a", "either a VALUE or --file")]
    [InlineData("info put a b --file c", "either a VALUE or --file")]
    [InlineData("info get ", "KEY is empty")]
    [InlineData("info watch --from soon", "Cannot parse argument 'soon'")]
    public async Task A_wrong_command_line_is_explained(string line, string part)
    {
        var run = await Transcript.OfAsync(line.Split(' '));
        Assert.Equal(ExitCode.Usage, run.Code);
        Assert.Contains(part, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_operator_reads_writes_and_watches_a_real_store()
    {
        await using var flock = new SystemsFlock(
            new SystemEntry("info", context => new GroupInfoSystem(
                context,
                new GroupInfoOptions { CallTimeout = TimeSpan.FromMinutes(1) }
            ))
        );
        await flock.StartAsync(1);
        string[] info = ["--socket", flock[1].SocketPath, "--timeout", "90s", "info"];
        await ExpectAsync(info, ["put", "a", "b"], ExitCode.Refused, "Run 'crux flock seal'");
        await ExpectAsync(info, ["watch"], ExitCode.Refused, "Run 'crux flock seal'");
        await flock.SealAsync();

        await WriteAndReadAsync(info);
        await UseFilesAsync(info, flock.Folder);
        await WatchAsync(info);

        await ExpectAsync(info, ["status"], ExitCode.Ok, "leader    n1");
        var status = (await Transcript.OfAsync([.. info, "status", "--json"])).Json;
        Assert.Equal(
            (true, 9),
            (status.GetProperty("available").GetBoolean(), status.GetProperty("revision").GetInt32())
        );
        Assert.Equal("up", status.GetProperty("keepers").EnumerateArray().Single().GetProperty("state").GetString());
    }

    private static async Task WriteAndReadAsync(string[] info)
    {
        await ExpectAsync(info, ["get", "shop/owner"], ExitCode.No, "There is no key 'shop/owner'");
        await ExpectAsync(
            info,
            ["put", "shop/owner", "Zoë $HOME", "--if-revision", "0"],
            ExitCode.Ok,
            "at revision 1."
        );
        await ExpectAsync(info, ["put", "shop/owner", "bob", "--if-revision", "0"], ExitCode.No, "already exists");
        Assert.Equal("Zoë $HOME\n", (await Transcript.OfAsync([.. info, "get", "shop/owner"])).Out);
        await ExpectAsync(
            info,
            ["txn", "--if", "shop/owner=5", "--delete", "shop/owner"],
            ExitCode.No,
            "not at revision 5"
        );
        await ExpectAsync(
            info,
            [
                "txn",
                "--if",
                "shop/owner=1",
                "--delete",
                "shop/owner",
                "--put",
                "shop/sum=1+1=2",
                "--put",
                "shop/empty=",
            ],
            ExitCode.Ok,
            "revision 2."
        );
        await ExpectAsync(info, ["txn", "--put", "a=1", "--delete", "a"], ExitCode.Refused, "twice");
        await ExpectAsync(info, ["txn", "--if", "a", "--delete", "a"], ExitCode.Usage, "--if KEY=REVISION");
        await ExpectAsync(info, ["put", "crux/x", "1"], ExitCode.Refused, "--force");
        await ExpectAsync(info, ["put", "crux/x", "", "--force"], ExitCode.Ok, "revision 3.");
        await ExpectAsync(info, ["delete", "crux/x"], ExitCode.Refused, "--force");
        await ExpectAsync(info, ["delete", "crux/x", "--force"], ExitCode.Ok, "revision 4.");
        await ExpectAsync(info, ["delete", "shop/owner"], ExitCode.No, "There is no key");
        await ExpectAsync(info, ["put", "a\nb", "1"], ExitCode.Refused, "control characters");
        await ExpectAsync(info, ["put", "handle", "--", "@ann"], ExitCode.Ok, "revision 5.");
        await ExpectAsync(info, ["get", "handle"], ExitCode.Ok, "@ann");
        await ExpectAsync(info, ["list"], ExitCode.Ok, "shop/sum    2         1+1=2");
        Assert.Equal(
            """[{"key":"shop/empty","value":"","valueBase64":null,"revision":2},{"key":"shop/sum","value":"1+1=2","valueBase64":null,"revision":2}]""",
            (await Transcript.OfAsync([.. info, "list", "shop/", "--json"])).Json.GetProperty("entries").GetRawText()
        );
    }

    private static async Task UseFilesAsync(string[] info, string folder)
    {
        var (source, copy, bytes) = (
            Path.Combine(folder, "in"),
            Path.Combine(folder, "out"),
            new byte[InfoLimits.MaxValueBytes]
        );
        new Random(1).NextBytes(bytes);
        await File.WriteAllBytesAsync(source, bytes, Cancel);
        await ExpectAsync(info, ["put", "blob", "--file", source], ExitCode.Ok, "revision 6.");
        await ExpectAsync(info, ["get", "blob"], ExitCode.Refused, "--out FILE");
        await ExpectAsync(info, ["get", "blob", "--out", copy], ExitCode.Ok, copy);
        Assert.Equal(bytes, await File.ReadAllBytesAsync(copy, Cancel));
        await File.AppendAllTextAsync(source, "x", Cancel);
        await ExpectAsync(info, ["put", "blob", "--file", source], ExitCode.Refused, "larger than 512 KiB");
        await ExpectAsync(info, ["put", "blob", "--file", folder], ExitCode.Refused, "can't be read");
    }

    private static async Task WatchAsync(string[] info)
    {
        await ExpectAsync(info, ["watch", "--from", "1000"], ExitCode.Refused, "it is at revision 6");
        await ExpectAsync(info, ["put", "w/a", "1"], ExitCode.Ok, "revision 7.");
        using var output = new LineWriter();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var watch = CruxCommand.RunAsync(
            [.. info, "watch", "w/", "--from", "6", "--json"],
            new Terminal
            {
                Out = output,
                Error = TextWriter.Null,
                Variable = _ => null,
            },
            stop.Token
        );
        await ExpectAsync(info, ["put", "other", "1"], ExitCode.Ok, "revision 8.");
        await ExpectAsync(info, ["delete", "w/a"], ExitCode.Ok, "revision 9.");
        await Eventually.HoldsAsync(
            TimeSpan.FromMinutes(1),
            () => output.Lines.Count >= 2 ? null : "two changes",
            Cancel
        );
        await stop.CancelAsync();
        Assert.Equal(ExitCode.Ok, await watch);
        Assert.Equal(
            ["7 put", "9 delete"],
            output
                .Lines.Select(line => JsonElement.Parse(line))
                .Select(it => $"{it.GetProperty("revision")} {it.GetProperty("kind")}")
        );
    }

    private static async Task ExpectAsync(string[] info, string[] words, int code, string part)
    {
        var run = await Transcript.OfAsync([.. info, .. words]);
        Assert.True(
            run.Code == code && (run.Out + run.Error).Contains(part, StringComparison.Ordinal),
            $"{string.Join(' ', words)}: {run.Code} {run.Out}{run.Error}"
        );
    }
}
