using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Monitoring;

/// <summary>Two real daemons, changed by a Python script through the API, and in Chromium by keyboard.</summary>
public sealed class ActionTests
{
    private const string Shop = """
        ingress on name == "node1"
        run web1 x2 {
          exec "/usr/bin/python3" "-m" "http.server" "${port.http}"
          port http
          check tcp on http
          route "http://shop.internal" to http
        }
        run db1 x1 where name == "node1" {
          exec "/bin/sleep" "7110"
          volume data
        }
        once report1 {
          exec "/bin/true"
        }

        """;

    private const string Nap = "run nap1 x1 { exec \"/bin/sleep\" \"7111\" }\n";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_script_and_a_browser_change_a_running_flock()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Snapshots need instances with uids of their own.");
        await using var flock = await RunningFlock.CreateAsync(2);
        await flock.StartAndSealAsync();
        var directory = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Asked, directory.FullName);
        flock.Write("shop.khan", Shop);
        await shell.RunAsync(
            "crux apply shop.khan --wait; crux backup target set $LAB/bucket --every '0 0 29 2 *'; crux operator add vera --role view"
        );

        // The graph must show these later, although no dashboard runs yet. Python's server answers a POST with 501.
        await shell.RunAsync(
            "for i in $(seq 30); do curl -sf -H 'Host: shop.internal' 127.0.0.1 >/dev/null; done; curl -s -d a -H 'Host: shop.internal' 127.0.0.1"
        );
        await shell.RunAsync($"kill -9 {(await flock.PsAsync("web1"))[0].Pid}");
        await RunScriptAsync(shell);

        await using var dashboard = await DashboardRun.StartAsync(
            directory,
            flock.Asked.Socket,
            Cancel,
            "--operator-key",
            directory.In("lab.operator")
        );
        await dashboard.Page.GoToAsync(await dashboard.LinkAsync());
        await dashboard.ShowsAsync("Nodes 2");
        await ReadHistoryAsync(dashboard);
        await ChangeServiceAsync(flock, dashboard);
        await UseTerminalAsync(dashboard);
        await DrainAsync(flock, dashboard);
        await EditListAsync(flock, dashboard);
        await RunJobAndSnapshotAsync(flock, dashboard);
        await ReleaseAsync(flock, dashboard);

        var audit = await flock.CruxAsync("audit");
        string[] actions =
        [
            "scale web1 3",
            "restart web1",
            "node drain node2",
            "node undrain node2",
            "apply shop --allow-stop",
            "job run report1",
            "volume snapshot db1.0",
            "hold release",
        ];
        Assert.All(actions, action => Assert.Matches($@"root +{action} \(dashboard\)", audit));
        Assert.Matches(@"root +exec web1\.0\S* ""sh""", audit);
        await LookAsViewerAsync(flock, dashboard);
        Assert.Empty(dashboard.Errors);
    }

    private static async Task RunScriptAsync(OperatorShell shell)
    {
        var api = shell.Start("exec crux api --token-file api.token --timeout 60s --json");
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => api.LastLine.Contains("/api/v1") ? null : api.Story,
            Cancel
        );
        var script = Path.Combine(Programs.Root, "tests/Crux.System.Tests/Monitoring/api_story.py");
        Assert.Contains(
            "The story has ended.",
            await shell.RunAsync($"/usr/bin/python3 {script} {JsonNode.Parse(api.LastLine)!["url"]} api.token")
        );
        api.Signal(LabSignal.Terminate);
        Assert.Equal(0, await api.WaitForExitAsync(RunningFlock.Limit, Cancel));
    }

    private static async Task ReadHistoryAsync(DashboardRun dashboard)
    {
        await dashboard.OpenAsync(
            "services/web1",
            @"Memory [\d.]+ MiB peak.*Requests \S+ peak [\d.]+/s.*Errors \S+ peak 0.0667/s.*Rollout 1 Reverted 0 Crash 1"
        );
        const string Totals = """
            import('./api.js').then(api => api.get('history', { service: 'web1' }))
              .then(({ points }) => ['requests', 'errors'].map(key => points.reduce((sum, it) => sum + it[key], 0)).join())
            """;
        Assert.Equal("31,1", await dashboard.Page.EvaluateExpressionAsync<string>(Totals));
        await dashboard.ChooseAsync("10 minutes");
        await dashboard.Page.Keyboard.PressAsync("Tab");
        await dashboard.Page.Keyboard.PressAsync("ArrowLeft");
        await dashboard.ShowsAsync(@"\d\d:\d\d:\d\d: [12] running");
        await DashboardRun.LookAsync(dashboard.Page, "service");
    }

    private static async Task ChangeServiceAsync(RunningFlock flock, DashboardRun dashboard)
    {
        var before = await flock.PsAsync("web1");
        await dashboard.ChooseAsync("Stop");
        await dashboard.ShowsAsync("Stop web1.*2 to stop");
        await dashboard.Page.Keyboard.PressAsync("Escape");

        await dashboard.ChooseAsync("Scale");
        await dashboard.Page.Keyboard.TypeAsync("3");
        await dashboard.ShowsAsync(
            @"web1 1 to start - run web1 x2 \{ \+ run web1 x3 \{ start web1.2 on node.*will differ from its file.*Signed as root"
        );
        await DashboardRun.LookAsync(dashboard.Page, "scale");
        await dashboard.ConfirmAsync("Scale", "web1 is set to 3 instances.*does not change the file");
        await dashboard.ShowsAsync("Ready 3 of 3");
        var scaled = (await flock.PsAsync("web1")).Select(it => it.Pid).ToHashSet();
        Assert.Subset(scaled, before.Select(it => it.Pid).ToHashSet());

        await dashboard.ActAsync("Restart", "Replaces 3 instances.*web1.2 on node", "Restarting web1");
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            async () =>
                await flock.PsAsync("web1") is { Count: 3 } now
                && now.TrueForAll(it => it.State == "serving" && !scaled.Contains(it.Pid))
                    ? null
                    : "web1 still has an instance from before the restart.",
            Cancel
        );
    }

    private static async Task UseTerminalAsync(DashboardRun dashboard)
    {
        await dashboard.ShowsAsync(@"Restarts Open (web1.\d serving web1_0 .{1,60} Terminal ){3}Logs");
        await dashboard.ChooseAsync("Terminal");
        var tab = await (
            await dashboard.Page.Browser.WaitForTargetAsync(target => target.Url.Contains("terminal.html"))
        ).PageAsync();
        tab.PageError += (_, error) => dashboard.Errors.Enqueue(error.Message);
        Task ShowsAsync(string pattern) =>
            Eventually.HoldsAsync(
                DashboardRun.Limit,
                async () =>
                    await tab.EvaluateExpressionAsync<string>(@"document.body?.innerText.replace(/\s+/g, ' ') ?? ''")
                        is var text
                    && Regex.IsMatch(text, pattern)
                        ? null
                        : text,
                Cancel
            );

        await ShowsAsync("Terminal in web1.0.*signed as root");
        await tab.EvaluateExpressionAsync(
            "addEventListener('securitypolicyviolation', event => { throw new Error(event.violatedDirective); })"
        );
        await tab.Keyboard.PressAsync("Enter");
        await ShowsAsync(@"Connected.*\$");
        await tab.Keyboard.TypeAsync("printf '\\033[32m%s\\033[0m\\n' $CRUX_INSTANCE; stty size\n");
        await ShowsAsync(@"web1_0 \d\d 1\d\d");
        await DashboardRun.LookAsync(tab, "terminal");
        await tab.SetViewportAsync(new() { Width = 500, Height = 900 });
        await tab.Keyboard.TypeAsync("until [ $(stty size | cut -d' ' -f2) -lt 70 ]; do sleep 0.1; done; exit 7\n");
        await ShowsAsync("ended with exit code 7");
        await tab.CloseAsync();
        await dashboard.Page.BringToFrontAsync();
    }

    private static async Task DrainAsync(RunningFlock flock, DashboardRun dashboard)
    {
        await dashboard.OpenAsync("flock/node2", "Drain Rack");
        await dashboard.ChooseAsync("Drain");
        await dashboard.ShowsAsync(@"Places nothing new on node2.*web1.\d (from node2 to|on) node1");
        await DashboardRun.LookAsync(dashboard.Page, "drain");
        await dashboard.ConfirmAsync("Drain", "node2 is draining");
        await dashboard.ShowsAsync("node2 is drained.*Crux runs no instance here");
        Assert.Empty(flock.Pids("/usr/bin/python3 -m http.server", flock.Nodes[1]));
        await dashboard.ActAsync("Undrain", "Lets node2 take instances", "node2 takes instances again");
    }

    private static async Task EditListAsync(RunningFlock flock, DashboardRun dashboard)
    {
        await dashboard.OpenAsync("lists/shop", "shop.khan as applied");
        await dashboard.Page.TypeAsync("textarea", Nap);
        await dashboard.ChooseAsync("Apply");
        await dashboard.ShowsAsync("Apply the list shop.*nap1 1 to start");

        // Somebody else is faster.
        await flock.CruxAsync("scale", "web1", "2", "--wait");
        await dashboard.ChooseAsync("Apply");
        await dashboard.ShowsAsync(
            "has changed since the plan.*root has applied this list since you began.*web1 1 to start"
        );
        Assert.DoesNotContain("nap1", await flock.CruxAsync("lists", "shop"));
        await dashboard.Page.ClickAsync("[name=overwrite]");
        await dashboard.ConfirmAsync("Apply", "Applied the list shop");
        await flock.WhenRunningAsync("/bin/sleep 7111", 1);

        await dashboard.ShowsAsync("shop.khan as applied");
        await dashboard.Page.WaitForExpressionAsync("document.querySelector('textarea').value.includes('nap1')");
        await dashboard.Page.EvaluateExpressionAsync(
            "{ const it = document.querySelector('textarea'); it.focus(); it.selectionStart = it.selectionEnd = it.value.indexOf('nap1 x1') + 7; }"
        );
        await dashboard.Page.Keyboard.TypeAsync(" where rack == \"typo\"");
        await dashboard.ChooseAsync("Apply");
        await dashboard.ShowsAsync("This stops.*Stop instances without a replacement");
        await DashboardRun.LookAsync(dashboard.Page, "apply");
        await dashboard.Page.ClickAsync("dialog .primary");
        Assert.Equal(
            "true",
            await dashboard.Page.EvaluateExpressionAsync<string>(
                "document.querySelector('dialog .primary').ariaDisabled"
            )
        );
        Assert.DoesNotContain("typo", await flock.CruxAsync("lists", "shop"));
        await dashboard.Page.FocusAsync("[name=allowStop]");
        await dashboard.Page.Keyboard.PressAsync("Space");
        await dashboard.ConfirmAsync("Apply", "Applied the list shop");
        await flock.WhenRunningAsync("/bin/sleep 7111", 0);
        await DashboardRun.LookAsync(dashboard.Page, "list");
    }

    private static async Task RunJobAndSnapshotAsync(RunningFlock flock, DashboardRun dashboard)
    {
        await dashboard.OpenAsync("services/report1", "Run now");
        await dashboard.ActAsync(
            "Run now",
            "Runs this job now: once report1",
            "Starting a run of report1",
            verb: "Run"
        );
        await flock.WhenJsonAsync(["jobs", "report1"], jobs =>
            jobs.GetProperty("jobs")[0].GetProperty("runs").GetArrayLength() == 2
        );

        await dashboard.OpenAsync("services/db1", "db1.0.data node1 in-use");
        await dashboard.ActAsync(
            "Snapshot",
            "Copies these volumes to .*bucket",
            @"Snapshot \w{8} has",
            verb: "Take the snapshot"
        );
        Assert.Contains("db1.0", await flock.CruxAsync("volume", "snapshots"));
        await dashboard.ChooseAsync("Scale");
        await dashboard.Page.TypeAsync("dialog input", "2");
        await dashboard.ShowsAsync("Each further instance of db1 would serve empty storage.*Start on other data");
        Assert.Equal(
            "true",
            await dashboard.Page.EvaluateExpressionAsync<string>(
                "document.querySelector('dialog .primary').ariaDisabled"
            )
        );
        await dashboard.ChooseAsync("Cancel");
        await dashboard.ActAsync("Stop", "Stop db1.*1 to stop", "Stopping db1");
        await flock.WhenRunningAsync("/bin/sleep 7110", 0);
    }

    private static async Task ReleaseAsync(RunningFlock flock, DashboardRun dashboard)
    {
        var backup = flock.Flock.Lab.Directory.In("info.backup");
        await flock.CruxAsync("info", "backup", backup);
        await flock.CruxAsync(
            "apply",
            flock.Write("late.khan", "run late1 { exec \"/bin/sleep\" \"7112\" }"),
            "--wait"
        );
        await flock.CruxAsync("info", "restore", backup, "--force", "--hold");
        await dashboard.OpenAsync("flock", "The scheduler is on hold");
        await DashboardRun.LookAsync(dashboard.Page, "hold");
        await dashboard.ActAsync("Release the hold", "late1 1 to stop", "Released the hold", verb: "Release");
        await flock.WhenRunningAsync("/bin/sleep 7112", 0);
    }

    private static async Task LookAsViewerAsync(RunningFlock flock, DashboardRun dashboard)
    {
        var directory = flock.Flock.Lab.Directory;
        await using var viewer = DashboardRun.StartCrux(
            directory,
            flock.Asked.Socket,
            "--operator-key",
            directory.In("vera.operator")
        );
        await dashboard.Page.GoToAsync(await dashboard.LinkAsync(viewer));
        await dashboard.ShowsAsync("Nodes 2");
        await dashboard.OpenAsync(
            "services/web1",
            "Restart Scale Stop vera has the role view, and changes need the role operate.*web1.0 serving"
        );
        Assert.Null(await dashboard.Page.QuerySelectorAsync(".actions button[aria-disabled=false], a[href^=terminal]"));
        await DashboardRun.LookAsync(dashboard.Page, "viewer");
    }
}
