using System.Diagnostics;
using System.Text;
using Crux.Cli.Tests.Hordes;
using Crux.Cli.Tests.Manifests;
using Crux.Daemon;
using Crux.Monitoring.Logging;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Services.Operator;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests.Alerts;

/// <summary><c>crux alert</c> and <c>crux check</c> against real nodes in this process.</summary>
public sealed class AlertCommandTests(HordeFlock site) : IClassFixture<HordeFlock>, IDisposable
{
    private const string Token = "s3cret-t0ken";

    private readonly WebhookServer _server = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_receiver_is_added_tested_muted_and_removed_and_its_URL_is_shown_nowhere()
    {
        var crux = site.Root;
        await crux.RunAsync("alert ls", "Nobody gets alerts.");
        await crux.RunAsync($"alert add {_server.Url}{Token} phone", "Write a URL that starts with", ExitCode.Usage);
        await crux.RunAsync($"alert add phone {_server.Url} --kind dsik", "is no kind of problem", ExitCode.Usage);
        await crux.RunAsync(
            "alert add phone - --kind disk,node",
            "Alerts go to phone (webhook), for kind disk,node.",
            input: $"{_server.Url}{Token}\n"
        );
        await crux.RunAsync("alert ls", "untested");

        await crux.RunAsync("alert test phone", "phone has taken the test.");
        Assert.Equal($"/{Token}", Assert.Single(_server.Requests).Head.RawUrl);
        _server.Answer = answer => answer.StatusCode = 404;
        await crux.RunAsync("alert test phone", "It answered 404. Check its URL.", ExitCode.Refused);

        await crux.RunAsync("alert mute phone --for 2h", "phone is muted until");
        await crux.RunAsync("alert ls", "muted until");
        await crux.RunAsync("alert mute phone --for 0s", "phone is not muted.");
        await crux.RunAsync("alert ls --json", "\"mutedUntil\":null");
        await WhenFilesWithTokenAsync(1);
        var file = Assert.Single(FilesWithToken());
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));

        await crux.RunAsync("alert rm phone", "Removed phone.");
        await crux.RunAsync("alert rm phone", "There is no receiver of that name.", ExitCode.Refused);
        await WhenFilesWithTokenAsync(0);
        Assert.DoesNotContain(Token, crux.Printed.ToString());
    }

    [Fact]
    public async Task Check_exits_with_1_while_a_service_is_down_although_status_exits_with_0()
    {
        var crux = site.Root;
        await crux.RunAsync("check --kind service", "Nothing is wrong.");
        await crux.RunAsync($"apply {site.Write("shop.khan", "run db1 {\nexec \"/bin/true\"\nmemory 900GiB\n}")}");
        await Eventually.HoldsAsync(
            OperatorShell.Limit,
            async () =>
                (await crux.RunAsync("status")).Out.Contains("db1 has 0 of 1", StringComparison.Ordinal)
                    ? null
                    : "no warning",
            Cancel
        );

        await crux.RunAsync("check", "db1 has 0 of 1 serving", ExitCode.No);
        await crux.RunAsync("check --list shop --json", "\"kind\":\"service-short\",\"critical\":true", ExitCode.No);
        await crux.RunAsync("check --kind backup", "Nothing is wrong.");
        await crux.RunAsync("check --list shpo", "No list 'shpo'", ExitCode.No);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task The_loss_of_the_leader_and_then_of_the_majority_is_told_once_each_and_so_is_the_end()
    {
        using var levels = new LogLevelOverrides(TimeProvider.System);
        await using var flock = new SystemsFlock([
            .. BuiltInSystems.List,
            BuiltInSystems.Monitor(levels, new RecentLog(), _ => null),
        ]);
        await flock.StartAsync(3);
        await flock.SealAsync();
        var crux = new OperatorShell(flock);
        await crux.RunAsync("lists");
        await crux.RunAsync($"alert add phone {_server.Url}{Token}");
        await Eventually.HoldsAsync(
            OperatorShell.Limit,
            () => FilesWithToken(flock.Folder).Count == 3 ? null : "no URL on a voter",
            Cancel
        );

        var first = flock.NumberOf(flock[1].View.Current.Leader!.Value);
        await flock.CrashAsync(first);
        await _server.WhenAsync($"n{first} is lost.", Cancel);
        var second = flock.NumberOf(flock.Nodes[0].View.Current.Leader!.Value);
        await flock.CrashAsync(second);
        await _server.WhenAsync("has no majority", Cancel);
        crux.Node = flock.NumberOf(flock.Nodes[0].Id);
        await Eventually.HoldsAsync(
            OperatorShell.Limit,
            async () =>
                (await crux.RunAsync("alert ls")).Out.Contains("no-leader", StringComparison.Ordinal)
                    ? null
                    : "no such alert",
            Cancel
        );
        await crux.RunAsync("check", "No fenced leader", ExitCode.No);

        await Task.WhenAll(flock.StartNodeAsync(first), flock.StartNodeAsync(second));
        await _server.WhenAsync("No alert is open.", Cancel);
        var bodies = _server.Requests.Select(it => it.Body).ToList();
        bodies.ForEach(TestContext.Current.TestOutputHelper!.WriteLine);
        Assert.Single(bodies, body => body.Contains($"\"text\":\"n{first} is lost. See", StringComparison.Ordinal));
    }

    public void Dispose() => _server.Dispose();

    private Task<TimeSpan> WhenFilesWithTokenAsync(int count) =>
        Eventually.HoldsAsync(
            OperatorShell.Limit,
            () => FilesWithToken() is var files && files.Count == count ? null : string.Join(' ', files),
            Cancel
        );

    // Grep also reads the files that the node has locked.
    private List<string> FilesWithToken(string? folder = null)
    {
        var start = new ProcessStartInfo("grep", ["-rlsD", "skip", Token, folder ?? site.Flock.Folder])
        {
            RedirectStandardOutput = true,
            StandardOutputEncoding = Encoding.UTF8,
        };
        using var grep = Process.Start(start)!;
        return [.. grep.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }
}
