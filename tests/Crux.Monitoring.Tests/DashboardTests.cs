using System.Net;
using Crux.Protos;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Monitoring;

namespace Crux.Monitoring.Tests;

/// <summary>The real <c>crux dashboard</c> in Chromium, on recorded answers. The system tests use it on a running flock.</summary>
public sealed class DashboardTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Ten_thousand_nodes_are_shown_to_the_operator_and_to_nobody_else()
    {
        using var directory = new LabDirectory();
        var node = new RecordedNode(10_000);
        await using var server = await node.ServeAsync(directory.In("node.sock"));
        await using var dashboard = await DashboardRun.StartAsync(directory, directory.In("node.sock"), Cancel);
        var (page, link) = (dashboard.Page, await dashboard.LinkAsync());
        await page.GoToAsync(link.Split('#')[0]);
        await dashboard.ShowsAsync("Each link works once");
        await page.GoToAsync(link);
        await dashboard.ShowsAsync("Nodes 10,000 1 unreachable.*Instances 100,000 20 failing.*Healthy 9,979");
        Assert.DoesNotContain("token", await page.EvaluateExpressionAsync<string>("location.href"));
        Assert.InRange(
            await page.EvaluateExpressionAsync<int>(
                "Math.max(...performance.getEntriesByType('resource').map(it => it.decodedBodySize))"
            ),
            1,
            1_500_000
        );

        await page.FocusAsync(".node[tabindex='0']");
        await page.Keyboard.PressAsync("ArrowDown");
        await page.Keyboard.PressAsync("ArrowRight");
        Assert.Equal("n41: 10 instances", await page.EvaluateExpressionAsync<string>("document.activeElement.title"));
        await page.Keyboard.TypeAsync("/unreach");
        await dashboard.ShowsAsync("r2 n85 unreachable.*Healthy 0");

        const string Red = @"+getComputedStyle(document.body).backgroundColor.match(/\d+/)";
        await page.ClickAsync("[aria-label=Theme] :nth-child(3)");
        await page.WaitForExpressionAsync($"{Red} < 50");
        await page.ClickAsync("[aria-label=Theme] :nth-child(2)");
        await page.WaitForExpressionAsync($"{Red} > 200");

        await dashboard.ShowsAsync("If one node is lost.*n1 db1 the copy on n2 is not current");
        await page.ClickAsync("nav a[href='#/volumes']");
        await dashboard.ShowsAsync(
            "db1.0.data n1 primary current n2 secondary syncing 1 GiB left in-use 3 GiB of 4 GiB"
        );
        await DashboardRun.LookAsync(page, "volumes");
        await dashboard.OpenAsync("volumes/db1.0.data", "Copies Not redundant.*waits for the copy on n2 to catch up");
        await page.EvaluateExpressionAsync("history.go(-2)");
        await dashboard.ShowsAsync("Nodes 10,000.*r2 n85 unreachable.*Healthy 0");
        await dashboard.OpenAsync("flock?filter=s42", "Services s42 healthy");

        await RefuseOthersAsync(link, await page.EvaluateExpressionAsync<string>("localStorage.session"));
        Assert.NotEqual(link, await dashboard.LinkAsync());

        node.Steward = StewardState.Absent;
        await dashboard.ShowsAsync("The registry is away");
        dashboard.Process.Signal(LabSignal.Terminate);
        Assert.Equal(0, await dashboard.Process.WaitForExitAsync(DashboardRun.Limit, Cancel));
        await dashboard.ShowsAsync("Not connected crux dashboard does not answer.*Nodes 10,000");
        Assert.Empty(dashboard.Errors);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_connection_that_hangs_is_not_live_and_the_page_recovers_by_itself()
    {
        using var directory = new LabDirectory();
        var node = new RecordedNode(100);
        await using var server = await node.ServeAsync(directory.In("node.sock"));
        await using var dashboard = await DashboardRun.StartAsync(directory, directory.In("node.sock"), Cancel);
        var link = new UriBuilder(await dashboard.LinkAsync());
        await using var tunnel = new Tunnel(link.Port);
        link.Port = tunnel.Port;
        await dashboard.Page.GoToAsync(link.ToString());
        await dashboard.ShowsAsync("Live through n0.*Instances 1,000");

        tunnel.Hangs = true;
        await dashboard.ShowsAsync(@"Not connected The connection hangs.*the answers of [\d:]+.*Instances 1,000");
        await DashboardRun.LookAsync(dashboard.Page, "hangs");
        node.Steward = StewardState.Absent;
        tunnel.Hangs = false;
        await dashboard.ShowsAsync("Live through n0 The registry is away(?!.*does not answer)");
        Assert.Empty(dashboard.Errors);
    }

    [Theory]
    [InlineData("0.0.0.0:8300", "only on loopback")]
    [InlineData("8300", "write an address and a port")]
    public async Task It_listens_only_on_a_loopback_address(string address, string advice)
    {
        using var directory = new LabDirectory();
        await using var crux = LabProcess.Start(
            directory.FullName,
            "crux",
            [Programs.CruxCli, "dashboard", "--listen", address, "--socket", directory.In("none.sock")]
        );
        Assert.Equal(2, await crux.WaitForExitAsync(DashboardRun.Limit, Cancel));
        Assert.Contains(advice, crux.Error);
    }

    private static async Task RefuseOthersAsync(string usedLink, string session)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(usedLink) };
        async Task<HttpStatusCode> AskAsync(
            HttpMethod method,
            string path,
            string secret,
            string header = "Accept",
            string value = "*/*"
        ) =>
            (
                await client.SendAsync(
                    new(method, path) { Headers = { { "Authorization", $"Bearer {secret}" }, { header, value } } },
                    Cancel
                )
            ).StatusCode;

        Assert.Equal(HttpStatusCode.OK, await AskAsync(HttpMethod.Get, "/api/v1/views/status", session));
        Assert.Equal(HttpStatusCode.Unauthorized, await AskAsync(HttpMethod.Get, "/api/v1/views/status", "guess"));
        Assert.Equal(
            HttpStatusCode.Unauthorized,
            await AskAsync(HttpMethod.Post, "/api/session", usedLink.Split('=')[1])
        );
        Assert.Equal(
            HttpStatusCode.NotFound,
            await AskAsync(HttpMethod.Post, "/api/rollout?service=s1&action=revert", session)
        );
        foreach (
            var (header, value) in new[]
            {
                ("Origin", "http://127.0.0.1:1"),
                ("Origin", "null"),
                ("Host", "other.example"),
                ("Sec-Fetch-Site", "same-site"),
            }
        )
            Assert.Equal(
                HttpStatusCode.Forbidden,
                await AskAsync(HttpMethod.Get, "/api/v1/views/status", session, header, value)
            );
    }
}
