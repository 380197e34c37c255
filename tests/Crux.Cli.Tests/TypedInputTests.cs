using System.Net.Sockets;
using Crux.Operations;

namespace Crux.Cli.Tests;

/// <summary>Input is taken as people type it, or refused by name.</summary>
public sealed class TypedInputTests
{
    [Theory, InlineData("00:00:30"), InlineData("30s"), InlineData("0.5m")]
    public async Task A_duration_has_both_spellings(string timeout)
    {
        await using var node = await StaticNode.StartAsync();
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("members", "--timeout", timeout)).Code);
    }

    [Fact]
    public async Task Help_shows_durations_in_the_short_spelling()
    {
        var help = (await Transcript.OfAsync("health", "--help")).Out;
        Assert.Contains("5s]", help, StringComparison.Ordinal);
        Assert.Contains("12h]", help, StringComparison.Ordinal);
        Assert.DoesNotContain(":00", help, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_rack_is_refused_as_an_attribute()
    {
        var run = await Transcript.OfAsync("node", "set", "rack=r7");
        Assert.Equal(ExitCode.Usage, run.Code);
        Assert.Contains("Crux:Rack", run.Error, StringComparison.Ordinal);
    }

    [Theory, InlineData("info put k @ann"), InlineData("run @ann --operator-key none")]
    public async Task An_at_sign_is_text_where_arguments_are_the_users_text(string line)
    {
        using var folder = new TemporaryFolder();
        var run = await Transcript.OfAsync(["--socket", folder.At("none.sock"), .. line.Split(' ')]);
        Assert.DoesNotContain("Response file", run.Error, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task Other_commands_read_a_response_file()
    {
        using var folder = new TemporaryFolder();
        await using var node = await StaticNode.StartAsync();
        await File.WriteAllTextAsync(folder.At("arguments"), "zone=b", TestContext.Current.CancellationToken);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("node", "set", $"@{folder.At("arguments")}")).Code);
        Assert.Equal("b", node.Desk.Standing.Attributes["zone"]);
    }

    [Theory]
    [InlineData("key rotate --operator-key KEY", "No order was sent")]
    [InlineData("node set zone=b", "may still take effect: check with 'crux members --attributes'")]
    public async Task A_change_that_timed_out_says_whether_it_may_hold(string line, string words)
    {
        using var folder = new TemporaryFolder();
        await using var node = await StaticNode.StartAsync();
        // A frozen daemon: its socket takes the connection, and nobody reads.
        using var frozen = new Socket(AddressFamily.Unix, SocketType.Stream, 0);
        frozen.Bind(new UnixDomainSocketEndPoint(folder.At("frozen.sock")));
        frozen.Listen();

        var run = await Transcript.OfAsync([
            .. line.Replace("KEY", node.WriteKey(), StringComparison.Ordinal).Split(' '),
            "--socket",
            folder.At("frozen.sock"),
            "--timeout",
            "1s",
            "--json",
        ]);

        Assert.Equal(ExitCode.Timeout, run.Code);
        Assert.Contains(
            words,
            run.Json.GetProperty("error").GetProperty("message").GetString(),
            StringComparison.Ordinal
        );
    }
}
