using Crux.System.Tests.Running;

namespace Crux.System.Tests.Monitoring;

/// <summary>The page of a list: its draft, its conflicts, its history and its data.</summary>
[Trait("Length", "Long")]
public sealed class ListPageTests
{
    private const string Web = "run web1 { exec \"/bin/sleep\" \"7220\" }\n",
        Nap = "run nap1 { exec \"/bin/sleep\" \"7221\" }\n";

    [Fact]
    public async Task A_draft_is_kept_and_undoes_no_change_of_others_unasked()
    {
        await using var site = await BrowsedFlock.StartAsync(1);
        var (flock, dashboard) = await site.OpenAsync(Web);
        var page = dashboard.Page;
        var program = flock.Write("clock.sh", "#!/bin/sh\nexec sleep 7222\n");
        await flock.CruxAsync("publish", program, "--as", "clock1_1");
        await flock.CruxAsync("publish", program, "--as", "clock1_2");
        await flock.CruxAsync("apply", flock.Write("shop.khan", $"{Web}run clock1_1\n"), "--wait");

        await dashboard.OpenAsync("lists/shop", "shop.khan as applied");
        await page.TypeAsync("textarea", $"{Nap}rnu");
        await dashboard.ChooseAsync("Plan");
        await dashboard.ShowsAsync("Line 4 ");
        Assert.NotNull(await page.QuerySelectorAsync("mark[data-line='4']"));
        await DashboardRun.LookAsync(page, "list-error");
        await page.Keyboard.PressAsync("2");
        await dashboard.ShowsAsync("Placed and registered");
        await dashboard.OpenAsync("lists/shop", "edited, not applied");
        await page.ReloadAsync();
        await dashboard.ShowsAsync("edited, not applied");
        await page.EvaluateExpressionAsync(
            "{ const it = document.querySelector('textarea'); it.focus(); it.setSelectionRange(it.value.indexOf('rnu'), it.value.length); }"
        );
        await page.Keyboard.PressAsync("Backspace");

        await flock.CruxAsync("update", "clock1", "--to", "clock1_2", "--wait");
        await dashboard.ChooseAsync("Apply");
        await dashboard.ShowsAsync("Apply the list shop This list was updated to clock1_2.*Undo that change");
        Assert.NotNull(await page.QuerySelectorAsync("dialog .primary[aria-disabled=true]"));
        await dashboard.ChooseAsync("Cancel");

        await flock.CruxAsync("delete", "shop", "--wait");
        await dashboard.ChooseAsync("Apply");
        await dashboard.ShowsAsync("Apply the list shop This list was deleted.*Undo that change");
        await DashboardRun.LookAsync(page, "list-conflict");
        await page.ClickAsync("[name=overwrite]");
        await dashboard.ConfirmAsync("Apply", "Applied the list shop");
        await flock.WhenRunningAsync("/bin/sleep 7221", 1);
        await page.ReloadAsync();
        await dashboard.ShowsAsync("shop.khan as applied");
        Assert.Empty(dashboard.Errors);
    }

    [Fact]
    public async Task An_application_is_shown_with_its_backups_and_goes_back_to_a_revision()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Snapshots need instances with uids of their own.");
        const string Shop = """
            ingress on all
            volume uploads
            run web1 {
              exec "/usr/bin/python3" "-m" "http.server" "${port.http}"
              port http
              route "http://shop.internal" to http
              mount uploads
            }

            """;
        await using var site = await BrowsedFlock.StartAsync(1);
        var (flock, dashboard) = await site.OpenAsync(Shop);
        await dashboard.OpenAsync("volumes", "The flock has no backup target");
        await flock.CruxAsync("backup", "target", "set", flock.Flock.Lab.Directory.In("bucket"));
        var volume = (await flock.JsonAsync("volume", "ls")).GetProperty("volumes")[0].GetProperty("id").GetString()!;
        await flock.CruxAsync("volume", "snapshot", volume);
        var taken = (await flock.JsonAsync("volume", "snapshots", volume)).GetProperty("snapshots")[0];
        var snapshot = $@"Snapshots .*{taken.GetProperty("id").GetString()![..8]} \S+ \w+ \d+, [\d:]+ node1";
        await dashboard.OpenAsync("services/web1", snapshot);
        await dashboard.OpenAsync(
            $"volumes/{volume}",
            $"Copies One.*Last backup .* ago.*Used by web1 shop.*{snapshot}"
        );
        await DashboardRun.LookAsync(dashboard.Page, "volume");

        await flock.CruxAsync("apply", flock.Write("shop.khan", Shop + Nap), "--wait");
        await dashboard.OpenAsync(
            "lists/shop",
            $"nap1 healthy.*web1 healthy.*http://shop.internal/? web1.*{volume} node1 in-use.*1 snapshot.*History.* 2 current .* root apply nap1 added"
        );
        await DashboardRun.LookAsync(dashboard.Page, "application");
        await dashboard.ChooseAsync("Rollback");
        await dashboard.ShowsAsync("Roll shop back to revision 1.*nap1 1 to stop.*Data does not go back");
        await DashboardRun.LookAsync(dashboard.Page, "rollback");

        // Somebody else is faster.
        await flock.CruxAsync("scale", "nap1", "2", "--wait");
        await dashboard.ChooseAsync("Roll back");
        await dashboard.ShowsAsync("has changed since this plan.*nap1 2 to stop");
        await dashboard.ConfirmAsync("Roll back", "Rolling shop back to revision 1");
        await flock.WhenRunningAsync("/bin/sleep 7221", 0);
        await dashboard.ShowsAsync("4 current .* root rollback to 1 nap1 removed");
        Assert.Matches(@"rollback shop.*\(dashboard\)", await flock.CruxAsync("audit"));

        var guarded = Shop.Replace("to http", "to http {\nallow \"10.0.0.0/8\"\n}", StringComparison.Ordinal);
        await flock.CruxAsync("apply", flock.Write("shop.khan", guarded));
        await dashboard.ShowsAsync("5 current");
        await dashboard.ChooseAsync("Rollback");
        await dashboard.ShowsAsync("would lose its present .?allow.*Open what was guarded or closed since");
        await dashboard.Page.ClickAsync("[name=reopen]");
        await dashboard.ConfirmAsync("Roll back", "Rolling shop back to revision");
        Assert.Empty(dashboard.Errors);
    }
}
