using Crux.Operations;

namespace Crux.Cli.Tests.Placement;

public sealed class NodeConsentTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private string Consent => _folder.At("consent");

    private string Text
    {
        get => File.ReadAllText(Consent);
        set => File.WriteAllText(Consent, value);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task It_shows_what_is_missing_and_adds_only_that_once_root_agrees()
    {
        const string Before = "# Ours.\nmount \"/srv\" read-only";
        Text = Before;
        var project = Write(
            "compose.yaml",
            """
            name: media
            services:
              web:
                image: a
                cap_add: [NET_ADMIN]
                volumes: ["/srv/films:/films:ro", "/data/in/new:/new:ro"]
              sorter:
                image: a
                volumes: ["/data/in:/in"]
            """
        );

        var asked = await RunAsync(project);
        Assert.Equal((ExitCode.No, Before), (asked.Code, Text));
        Assert.Contains("mount \"/data/in\"\n    For media-", asked.Out);

        Assert.Equal(ExitCode.Ok, (await RunAsync(project, "--yes")).Code);
        Assert.Equal(
            ["# Ours.", "mount \"/srv\" read-only", "capability NET_ADMIN", "mount \"/data/in\"", ""],
            Text.Split('\n').Select(line => line.Split("  #")[0])
        );
        Assert.Contains("lacks nothing", (await RunAsync(project)).Out);
        Assert.Contains("'sudo crux node consent media'", (await Transcript.OfAsync("import", project)).Error);
    }

    [Fact]
    public async Task A_new_file_can_be_read_by_the_daemon_and_changed_only_by_its_owner()
    {
        var list = Write("vpn.khan", "run vpn1 {\n image \"a\"\n device \"/dev/null\"\n}");

        var given = await RunAsync(list, "--line", "pid host", "--yes", "--json");

        Assert.True(given.Json.GetProperty("added").GetBoolean());
        Assert.Equal("device \"/dev/null\"  # vpn1\npid host\n", Text);
        Assert.Equal((UnixFileMode)Convert.ToInt32("644", 8), File.GetUnixFileMode(Consent));
    }

    [Theory]
    [InlineData("run a1 {\n image \"a\"\n mount \"/etc\\\" #/small\" at \"/x\" read-only\n}", "")]
    [InlineData("run a1 {\n image \"a\"\n capability NET_ADMIN\n}", "nonsense\n")]
    public async Task Nothing_is_added_that_would_grant_other_than_was_shown_or_to_a_faulty_file(
        string list,
        string before
    )
    {
        Text = before;

        var refused = await RunAsync(Write("a.khan", list), "--yes");

        Assert.Contains("nothing was changed", refused.Error);
        Assert.Equal(before, Text);
    }

    [Fact]
    public async Task Lines_beyond_the_limit_are_refused_as_a_whole()
    {
        var before = Text = string.Concat(Enumerable.Range(0, 63).Select(number => $"mount \"/m{number}\"\n"));

        var refused = await RunAsync("--line", "pid host", "--line", "host-gateway", "--yes");

        Assert.Equal((ExitCode.Refused, before), (refused.Code, Text));
    }

    private string Write(string name, string text)
    {
        File.WriteAllText(_folder.At(name), text);
        return _folder.At(name);
    }

    private Task<Transcript> RunAsync(params string[] words) =>
        Transcript.OfAsync(["node", "consent", "--consent", Consent, .. words]);
}
