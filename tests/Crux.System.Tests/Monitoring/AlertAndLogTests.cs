using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Monitoring;

/// <summary>Three real daemons tell of a power cut, and find the output of what no longer runs.</summary>
public sealed class AlertAndLogTests
{
    private const string Receiver = """
        import http.server, json
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                print(message["title"], message["text"], sep="\n", flush=True)
                self.send_response(200)
                self.end_headers()
        http.server.HTTPServer(("0.0.0.0", 8099), Handler).serve_forever()
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_power_cut_is_told_and_the_dashboard_shows_it()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        var directory = flock.Flock.Lab.Directory;
        var receiver = flock.Asked.Host.Start("receiver", "python3", ["-c", Receiver]);
        string[] add = ["alert", "add", "phone", $"http://{flock.Asked.Host.Address}:8099/"];
        Assert.Contains("No list is called 'shpo'", await flock.CruxAsync([.. add, "--list", "shpo"]));
        Assert.Contains("replaced the receiver phone", await flock.CruxAsync(add));
        const string Shop = "run db1 x1 where name == \"node2\" {\nexec \"/bin/sleep\" \"7120\"\nvolume data\n}";
        await flock.CruxAsync("apply", flock.Write("shop.khan", Shop), "--wait");

        await flock.PowerOffAsync(flock.Nodes[1]);
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => receiver.Out.Contains("db1 has 0 of 1 serving", StringComparison.Ordinal) ? null : receiver.Story,
            Cancel
        );
        TestContext.Current.TestOutputHelper!.WriteLine(receiver.Out);
        Assert.StartsWith("[lab] node2 is lost", receiver.Out);
        Assert.Contains("node2 is lost.", await flock.CruxAsync(1, "check"));

        await using var dashboard = await DashboardRun.StartAsync(
            directory,
            flock.Asked.Socket,
            Cancel,
            "--operator-key",
            directory.In("lab.operator")
        );
        await dashboard.Page.GoToAsync(await dashboard.LinkAsync());
        await dashboard.ShowsAsync("Nodes");
        await dashboard.Page.EvaluateExpressionAsync("location.hash = '#/alerts'");
        await dashboard.ShowsAsync("Wrong now .*node2 is lost.* phone webhook all .* Alerts of the last day .*open");
        await dashboard.ActAsync("Test", "one message now", "phone has taken the test");
        await dashboard.ActAsync("Mute", "gets nothing for that time", "phone is muted until");
        await dashboard.ActAsync("Unmute", "gets alerts again", "phone is not muted");
        await dashboard.ActAsync("Remove", "its URL is deleted", "Removed phone");
        await dashboard.ShowsAsync("Nobody gets alerts");
        Assert.Empty(dashboard.Errors);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task The_output_of_a_replaced_instance_and_of_a_deleted_list_is_found_from_another_node()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        await ApplyAsync("node2", "first");
        var between = $"{DateTimeOffset.UtcNow:yyyy-MM-ddTHH:mm:ss.fff}Z";
        await ApplyAsync("node3", "second");
        await WhenForgottenAsync("node2");

        Assert.Equal("web1.0 node3 | second", await LogsAsync("web1"));
        Assert.Equal("web1.0 node2 | first\nweb1.0 node3 | second", await LogsAsync("web1", "--since", "1h"));
        Assert.Equal("web1.0 node2 | first", await LogsAsync("shop", "--until", between));
        Assert.Contains("web1.0 on node2", await flock.CruxAsync("events", "--until", between, "--grep", "IS SERVING"));

        await flock.CruxAsync("delete", "shop");
        await WhenForgottenAsync("node3");
        Assert.Equal("web1.0 node3 | second", await LogsAsync("shop", "--grep", "sec"));
        Assert.Equal("web1.0 node2 | first", await LogsAsync("web1", "--node", "node2"));

        await flock.PowerOffAsync(flock.Nodes[1]);
        await flock.UntilAsync(["hold"], text => text.Contains("node2", StringComparison.Ordinal));
        Assert.Contains("node2 is missing, and so are the logs", await LogsAsync("shop", "--since", "1h"));

        async Task<string> LogsAsync(params string[] arguments) =>
            (await flock.CruxAsync(["logs", .. arguments])).Trim();

        async Task ApplyAsync(string node, string word)
        {
            var list =
                $"run web1 x1 where name == \"{node}\" {{ exec \"/bin/sh\" \"-c\" \"echo {word}; exec sleep 7121\" }}";
            await flock.CruxAsync("apply", flock.Write("shop.khan", list), "--wait");
            await flock.UntilAsync(["logs", "web1"], text => text.Contains(word, StringComparison.Ordinal));
        }

        async Task WhenForgottenAsync(string node)
        {
            await flock.UntilAsync(["node", "disk", node], text =>
                text.Contains("archived logs", StringComparison.Ordinal)
            );
            await flock.CruxAsync("node", "disk", node, "--prune");
            await flock.UntilAsync(["ps", "--all"], text => !text.Contains(node, StringComparison.Ordinal));
        }
    }
}
