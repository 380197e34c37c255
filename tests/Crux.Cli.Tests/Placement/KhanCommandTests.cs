using System.Diagnostics;

namespace Crux.Cli.Tests.Placement;

public sealed class KhanCommandTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Check_needs_no_flock_and_shows_every_error()
    {
        File.WriteAllText(_folder.At("good.khan"), "run web1 x2");
        File.WriteAllText(_folder.At("bad.khan"), "rnu web1\nrun db1 { cpu many }");
        var good = await Transcript.OfAsync("khan", "check", _folder.At("good.khan"));
        Assert.Equal((0, true), (good.Code, good.Out.Contains("ok, 1 service")));
        var bad = await Transcript.OfAsync("khan", "check", _folder.At("good.khan"), _folder.At("bad.khan"));
        Assert.Equal(1, bad.Code);
        Assert.Contains(
            "bad.khan:1:1: Expected 'run', 'once', 'every' or 'let', found 'rnu'.\n  1 | rnu web1\n    | ^^^\n  Did you mean 'run'?",
            bad.Error
        );
        var errors = (await Transcript.OfAsync("khan", "check", _folder.At("bad.khan"), "--json")).Json.GetProperty(
            "errors"
        );
        Assert.Equal(
            [(1, 1), (2, 15)],
            errors
                .EnumerateArray()
                .Select(error => (error.GetProperty("line").GetInt32(), error.GetProperty("column").GetInt32()))
        );
    }

    [Fact]
    public async Task Fmt_rewrites_a_list_and_leaves_one_with_errors_alone()
    {
        var path = _folder.At("shop.khan");
        File.WriteAllText(path, "run  web1{\r\n\tcpu 1\r\n}");
        var mode = File.GetUnixFileMode(path);
        Assert.Equal(1, (await Transcript.OfAsync("khan", "fmt", "--check", path)).Code);
        Assert.Equal(0, (await Transcript.OfAsync("khan", "fmt", path)).Code);
        Assert.Equal(("run web1 {\n  cpu 1\n}\n", mode), (File.ReadAllText(path), File.GetUnixFileMode(path)));
        Assert.Equal(0, (await Transcript.OfAsync("khan", "fmt", "--check", path)).Code);

        File.WriteAllText(path, "run   ?");
        Assert.Equal((1, "run   ?"), ((await Transcript.OfAsync("khan", "fmt", path)).Code, File.ReadAllText(path)));
    }

    [Theory]
    [InlineData("touch $odd")]
    [InlineData("ln -s $odd link")]
    public async Task A_folder_with_a_name_or_a_target_that_is_not_UTF8_is_refused(string script)
    {
        File.WriteAllText(_folder.At("shop.khan"), "run web1 { files \"conf\" from \"conf\" }");
        await ShellAsync($"mkdir conf; cd conf; odd=$(printf 'caf\\351'); {script}");

        var check = await Transcript.OfAsync("khan", "check", _folder.At("shop.khan"));
        await ShellAsync("rm -r conf");

        Assert.Equal(1, check.Code);
        Assert.Contains("not valid UTF-8", check.Error);

        async Task ShellAsync(string commands)
        {
            using var shell = Process.Start("sh", ["-ec", $"cd {_folder.At("")}; {commands}"]);
            await shell.WaitForExitAsync(TestContext.Current.CancellationToken);
        }
    }

    [Theory]
    [InlineData("/dev/zero", "larger than 256 KiB")]
    [InlineData("/dev", "is a directory")]
    [InlineData("missing.khan", "There is no file")]
    public async Task What_is_no_list_is_refused_by_name(string path, string expected)
    {
        var run = await Transcript.OfAsync("khan", "check", path);
        Assert.Equal(5, run.Code);
        Assert.Contains(expected, run.Error);
    }
}
