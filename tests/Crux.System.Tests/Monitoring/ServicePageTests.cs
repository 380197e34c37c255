namespace Crux.System.Tests.Monitoring;

/// <summary>The pages of a service during a canary, and its logs and events in full.</summary>
[Trait("Length", "Long")]
public sealed class ServicePageTests
{
    private const string Long = "the-service-that-sends-invoices-to-all-customers1";

    [Fact]
    public async Task During_a_canary_each_action_does_what_was_chosen()
    {
        const string List = """run web1 x3 { exec "/bin/sleep" "7210"; env V = "1"; update canary 1, 1 for 1h, all }""";
        await using var site = await BrowsedFlock.StartAsync(1);
        var (flock, dashboard) = await site.OpenAsync(List.Replace(';', '\n'));
        var old = (await flock.PsAsync("web1")).ConvertAll(it => it.Pid);
        await flock.CruxAsync("apply", flock.Write("shop.khan", List.Replace(';', '\n').Replace("\"1\"", "\"2\"")));
        await dashboard.OpenAsync("services/web1", "the canary serves until.*web1.0 serving.*web1.0 trial");

        await dashboard.ChooseAsync("Terminal");
        var target = await dashboard.Page.Browser.WaitForTargetAsync(it => it.Url.Contains("terminal.html"));
        var tab = await target.PageAsync();
        await tab.WaitForSelectorAsync("input");
        await tab.EvaluateExpressionAsync("document.querySelector('input').select()");
        await tab.Keyboard.TypeAsync("sh -c 'echo version=$V'\n");
        await tab.WaitForExpressionAsync(@"/version=\d/.test(document.body.innerText)");
        Assert.Contains("version=1", await tab.EvaluateExpressionAsync<string>("document.body.innerText"));
        await tab.CloseAsync();
        await dashboard.Page.BringToFrontAsync();

        await dashboard.ActAsync("Restart", "The restart would wait.*the canary serves", "The restart of web1 waits");
        Assert.Matches("(?s)restart of web1 waits.*old instances", await flock.CruxAsync("restart", "web1"));
        Assert.Contains("keep running until its update", await flock.CruxAsync(1, "restart", "web1", "--wait"));
        Assert.Empty(old.Except((await flock.PsAsync("web1")).Select(it => it.Pid)));

        await dashboard.ShowsAsync("the canary serves until");
        var seen = (await flock.JsonAsync("update", "status", "web1")).GetProperty("updates")[0].GetProperty("stateId");
        await dashboard.ChooseAsync("Promote");
        await dashboard.ShowsAsync("Ends the trial of this wave");
        await flock.CruxAsync("update", "promote", "web1", "--if-state", seen.GetString()!);
        await dashboard.ChooseAsync("Promote");
        await dashboard.ShowsAsync("has gone on to wave 2 since you looked, so nothing was changed");
        await DashboardRun.LookAsync(dashboard.Page, "promote");
        await flock.UntilAsync(["update", "status", "web1"], output => output.Contains("wave 2 is on trial"));
        Assert.Empty(dashboard.Errors);
    }

    [Fact]
    public async Task A_search_finds_the_output_of_replaced_instances_and_a_deleted_service_keeps_its_logs()
    {
        const string List = """run web1 { exec "/bin/sh" "-c" "echo word-one; exec sleep 7212" }""";
        await using var site = await BrowsedFlock.StartAsync(1);
        var (flock, dashboard) = await site.OpenAsync(List);
        await flock.CruxAsync("apply", flock.Write("shop.khan", List.Replace("one", "two")), "--wait");
        await dashboard.OpenAsync("services/web1", "^(?!.*node1 word-one).*node1 word-two 1 line");

        await dashboard.Page.Keyboard.TypeAsync("/WORD-\n");
        await dashboard.ShowsAsync("node1 word-one .*node1 word-two 2 lines");

        await flock.CruxAsync("delete", "shop", "--wait");
        await dashboard.Page.EvaluateExpressionAsync("location.hash = '#/lists'");
        await dashboard.Page.ReloadAsync();
        await dashboard.OpenAsync("services/web1", "Crux runs no instance here.*node1 word-one .*node1 word-two");
        Assert.Empty(dashboard.Errors);
    }

    [Fact]
    public async Task Logs_and_events_are_whole_also_on_a_phone()
    {
        await using var site = await BrowsedFlock.StartAsync(1);
        var (flock, dashboard) = await site.OpenAsync(
            $$"""
            run {{Long}} {
              exec "/bin/sh" "-c" "seq -f 'Hit [%g].' 1500; seq 200; printf '%05337dEND' 0; echo; exec sleep 7211"
            }
            every "0 0 29 2 *" run report1 { exec "/bin/echo" "the report is sent" }
            run idle1 x0 { exec "/bin/true" }
            """
        );
        var keys = dashboard.Page.Keyboard;

        await keys.TypeAsync("/invoices");
        await dashboard.ChooseAsync(Long);
        await dashboard.ShowsAsync(@"\w+ \d+, \d\d:\d\d:\d\d \S+ node1 0{5337}END The last 100 lines");
        await DashboardRun.LookAsync(dashboard.Page, "long-service");
        await dashboard.ChooseAsync("Load earlier lines");
        await dashboard.ShowsAsync(@"Hit \[1\]\..* 1,701 lines");
        await keys.TypeAsync("/hit [\n");
        await dashboard.ShowsAsync(@"Hit \[1\]\..*Hit \[1500\]\. 1,500 lines");
        await dashboard.ChooseAsync("Regex");
        await dashboard.ShowsAsync("backslash");
        await dashboard.Page.EvaluateExpressionAsync("history.back()");
        await dashboard.ShowsAsync($"Services {Long} healthy No node matches");
        await dashboard.OpenAsync("services", $"{Long} healthy");
        await DashboardRun.LookAsync(dashboard.Page, "services");

        await dashboard.OpenAsync("services/report1", "No output so far");
        await flock.CruxAsync("job", "run", "report1", "--wait");
        await dashboard.ShowsAsync("report1.0 node1 the report is sent");

        await dashboard.Page.EvaluateExpressionAsync(
            """
            import('./api.js').then(api => Promise.all([1, 2, 3, 4].map(async () => {
              for (let i = 0; i < 130; i++) await api.call('POST', '/services/*/restart', 'idle1');
            }))).then(() => window.isDone = true); 0
            """
        );
        await dashboard.Page.WaitForExpressionAsync("window.isDone", new() { Timeout = 300_000 });
        await dashboard.OpenAsync("events", "^(?!.*applied the list).*Page 1, 500 events");
        await dashboard.Page.ClickAsync("footer .button");
        await dashboard.ShowsAsync("applied the list shop.*Page 2");
        await keys.TypeAsync("/Applied the");
        await dashboard.ShowsAsync("^(?!.*restarted idle1).*applied the list shop");
        await dashboard.OpenAsync("services/nope1", "Not found. No list runs a service 'nope1'");
        Assert.Empty(dashboard.Errors);
    }
}
