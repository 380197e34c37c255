using Crux.System.Tests.Lab;
using Crux.System.Tests.Monitoring;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Hordes;

public sealed class HordeTests
{
    private const string Page = """
        run page1 {
          exec "/bin/sh" "-c" "echo $CRUX_INSTANCE $PASSWORD | tee index.html; exec busybox httpd -f -p ${port.http}"
          network private
          port http publish
          check tcp on http
          env PASSWORD = "${secret.password}"
        }

        """;

    private const string Probe = """
        run probe1 after page1 {
          exec "/bin/sleep" "7020"
          uses page1 as 127.0.0.1:9001
          uses "crux://bank/page1" as 127.0.0.1:9002
          uses galumph2 as 127.0.0.1:9003
          uses "crux://lab/galumph2" as 127.0.0.1:9004
          uses own1 as 127.0.0.1:9005
          file "pages" from "pages.in"
          on change ignore
          volume data
        }
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, Trait("Length", "Long")]
    public async Task Two_hordes_run_the_same_apis_and_call_each_other_only_by_a_rule()
    {
        await using var flock = await RunningFlock.CreateAsync(2);
        foreach (var node in flock.Nodes)
            node.Start("--dns", "127.0.0.1:8600");
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        var shell = new OperatorShell(flock, flock.Nodes[0], flock.Flock.Lab.Directory.FullName);
        flock.Write("pages.in", "${all.page1}\n");
        flock.Write("shop.khan", $"run galumph2 {{ args \"serve\" \"--name\" \"shop\" }}\n{Page}{Probe}");
        flock.Write("bank.khan", Page);
        await shell.RunAsync(
            """
            crux flock seal --expect 2 --timeout 60s
            crux node assign node2 pool=vault
            crux horde create bank --nodes 'pool == "vault"' --exclusive
            crux horde create shop --nodes all --instances 3
            crux horde operator add dan --role deploy --horde shop
            """
        );
        var shared = new LoadServer(flock.Nodes[0], "galumph2_9");

        // Through a node that has had nothing to do with the horde.
        var dan = $"export CRUX__HORDE=shop CRUX__OPERATOR_KEY=dan.operator CRUX__HOST={flock.Nodes[1].Host.Address}\n";
        var id = Convert.ToHexStringLower(
            (await flock.Nodes[1].InsistAsync(node => node.StatusAsync(), Cancel)).Node.NodeId.Span
        );
        await shell.RunAsync(
            $"{dan}crux publish {Path.GetDirectoryName(Programs.Load)} --as galumph2_1 --node-id {id} --timeout 60s"
        );
        await Task.WhenAll(
            shell.RunAsync($"{dan}echo apples | crux secret set page1 password; crux apply shop.khan --wait"),
            shell.RunAsync(
                "export CRUX__HORDE=bank; echo gold | crux secret set page1 password; crux apply bank.khan --wait"
            )
        );

        Assert.Equal(
            ["bank--page1 node2", "shop--galumph2 node1", "shop--page1 node1", "shop--probe1 node1"],
            (await flock.PsAsync()).Select(it => $"{it.Name} {it.Node}")
        );
        var seen = await shell.RunAsync($"{dan}crux ps; crux logs page1; crux services; crux health; crux events");
        Assert.Contains("page1.0 node1 | page1_0 apples", seen);
        Assert.DoesNotMatch("bank|gold|galumph2_9|shop--", seen);

        await CallAsync(shell, shared);
        await LeaveHordeAsync(flock, shell, shared);
        await ConnectAsync(shell, dan);
        await HideArgumentsAsync(shell, dan, id);
        await ShadowAsync(flock, shell);
        await ChooseInDashboardAsync(flock);
        await RevertAsync(shell);
        Assert.Matches(
            "(?s)dan +exec shop--probe1.0.*dan +volume rm",
            await shell.RunAsync($"{dan}crux delete shop --wait; crux volume rm probe1.0.data; crux audit")
        );
    }

    [Fact, Trait("Length", "Long")]
    public async Task A_deployer_builds_on_the_hordes_nodes_updates_a_service_and_runs_a_job()
    {
        await using var flock = await RunningFlock.CreateAsync(2);
        await flock.StartAndSealAsync();
        var shell = new OperatorShell(flock, flock.Nodes[0], flock.Flock.Lab.Directory.FullName);
        flock.Write("greet.in", "#!/bin/sh\necho hello\n");
        flock.Write("Begatfile", "build \"greet\" from \"greet.in\" {\n run \"cp ${in} ${out}\"\n publish greet1\n}");
        flock.Write(
            "shop.khan",
            "run galumph2 x2 { args \"serve\" \"--name\" \"shop\" }\nonce greet1\nrun reader1 { args \"setting\" \"--name\" \"seen\" \"--key\" \"word\" }"
        );
        var (id, load) = (
            Convert.ToHexStringLower(
                (await flock.Nodes[1].InsistAsync(node => node.StatusAsync(), Cancel)).Node.NodeId.Span
            ),
            Path.GetDirectoryName(Programs.Load)
        );

        var output = await shell.RunAsync(
            $"""
            crux horde create shop --nodes all --instances 5; crux horde operator add dan --role deploy --horde shop
            export CRUX__HORDE=shop CRUX__OPERATOR_KEY=dan.operator CRUX__HOST={flock.Nodes[1].Host.Address}
            crux begat --remote --node-id {id} --timeout 60s
            for name in galumph2_1 reader1_1; do crux publish {load} --as $name; done
            echo apples | crux secret set reader1 word
            crux plan shop.khan; crux apply shop.khan; crux update status galumph2 --wait
            crux publish {load} --as galumph2_2; crux update galumph2 --wait; crux update revert galumph2 --wait
            crux job run greet1 --wait; crux logs greet1
            crux log set Shop=Debug --service galumph2; crux manifest explain reader1 word; crux why galumph2; crux top; crux horde show
            """
        );

        Assert.Matches(@"(?s)2 of 2 serve galumph2_2.*2 of 2 serve galumph2_1.*\| hello", output);
        Assert.Contains("apples", await shell.UntilAsync("crux info get apps/shop--reader1/seen"));
    }

    private static async Task CallAsync(OperatorShell shell, LoadServer shared)
    {
        Task<string> CallAsync(string horde, string selector) =>
            shell.RunAsync(
                $"CRUX__HORDE={horde} CRUX__CLIENTNAME=web {Programs.Load} call --socket $CRUX__SOCKET --selector {selector} --calls 1 | tail -n 1"
            );

        Assert.Contains("galumph2_1@shop", await CallAsync("shop", "galumph2"));
        Assert.Contains(shared.Listed, await CallAsync("bank", "galumph2"));
        Assert.Contains("shop/galumph2_1 does not let bank/web call", await CallAsync("bank", "crux://shop/galumph2"));
        await shell.RunAsync(
            "crux horde peer invite bank --export galumph2 --horde shop; crux horde peer accept store bank.invitation --horde bank"
        );
        Assert.Contains("galumph2_1@shop", await CallAsync("bank", "crux://store/galumph2"));
    }

    // Through 'uses' to a plain program and to one with the library, and with the library itself.
    private static async Task LeaveHordeAsync(RunningFlock flock, OperatorShell shell, LoadServer shared)
    {
        flock.Write(
            "own.khan",
            """
            run own1 {
              exec "/bin/sh" "-c" "echo ours >index.html; exec busybox httpd -f -p 7021"
              port http = 7021
              check tcp on http
            }
            """
        );
        await shell.RunAsync("crux apply own.khan --wait");
        const string Inside = "crux exec probe1 --horde shop -- curl -s --max-time 10";
        var client =
            $"$DOTNET_ROOT/dotnet $CRUX_ARTIFACT_DIR/{Path.GetFileName(Programs.Load)}.dll call --socket $CRUX__SOCKET --calls 1";
        var library = $"crux exec galumph2 --horde shop -- sh -c '{client} --selector crux://lab/galumph2 | tail -n 1'";
        await shell.UntilAsync($"! {Inside} 127.0.0.1:9005 && crux trust log | grep 'shop/probe1.*own1'");
        await shell.RunAsync(
            $"! {Inside} 127.0.0.1:7021 && ! {Inside} 10.77.0.1:7021 && ! {Inside} --http2-prior-knowledge 127.0.0.1:9004"
        );
        Assert.Contains("shop/galumph2_1 needs a rule to call galumph2_9", await shell.RunAsync(library));
        Assert.Contains("needs a rule", await shell.RunAsync("crux trust why shop/probe1 own1", 1));

        await shell.RunAsync("crux trust allow shop/probe1 own1; crux trust allow 'shop/*' galumph2");
        Assert.Contains("ours", await shell.UntilAsync($"{Inside} 127.0.0.1:9005"));
        Assert.Contains(shared.Listed, await shell.RunAsync(library));
        await shell.RunAsync("crux delete own --wait");
    }

    private static async Task ShadowAsync(RunningFlock flock, OperatorShell shell)
    {
        const string Lookup = "crux lookup galumph2 --horde bank 2>&1 | grep -q galumph2_9";
        flock.Write("twin.khan", "run galumph2 x0 { exec \"/bin/sleep\" \"1\" }");
        flock.Write("caller.khan", "run caller1 x0 {\n exec \"/bin/true\"\n uses galumph2 as 127.0.0.1:9005\n}");

        Assert.Contains(
            "the horde 'bank' has no galumph2",
            await shell.RunAsync("crux lookup galumph2 --horde bank"),
            StringComparison.OrdinalIgnoreCase
        );
        await shell.RunAsync($"{Lookup}; crux apply twin.khan");
        Assert.Contains(
            "so it reaches the flock's own 'galumph2'",
            await shell.RunAsync("crux plan caller.khan --horde bank")
        );
        await shell.RunAsync("crux apply twin.khan --horde bank");
        await shell.UntilAsync($"! {Lookup}");
        await shell.RunAsync("crux delete twin --horde bank");
        await shell.UntilAsync(Lookup);
        await shell.RunAsync("crux delete twin");
    }

    private static async Task ConnectAsync(OperatorShell shell, string dan)
    {
        const string Script =
            "curl -s 127.0.0.1:9001; curl -s 127.0.0.1:9002 || echo refused; curl -si --http2-prior-knowledge 127.0.0.1:9003 | head -n 1; cat pages";
        Assert.Matches(
            @"^page1_0 apples\srefused\sHTTP/2 404\s+10.77.0.1:\d+\s10.77.0.2\s$",
            await shell.RunAsync(
                $"{dan}crux exec probe1 -- sh -c '{Script}'; dig +short -p 8600 @127.0.0.1 page1.bank.crux"
            )
        );
        var parents = await shell.RunAsync(
            "for name in bank lab _tcp.bank bank._tcp none; do dig -p 8600 @127.0.0.1 $name.crux; done"
        );
        Assert.Matches("(?s)(NOERROR.*){4}NXDOMAIN", parents);
        var records = await shell.RunAsync(
            "dig +short -p 8600 @127.0.0.1 _page1._tcp.bank.crux SRV _page1.bank._tcp.crux SRV"
        );
        Assert.Matches(@"^(0 1 \d+ \S+\n){2}$", records);
        Assert.Contains(
            "no operator",
            await shell.RunAsync("crux exec bank--page1 --operator-key dan.operator -- true", 5)
        );
        const string Quit =
            "head -c 5 /dev/zero | curl -si --http2-prior-knowledge -H content-type:application/grpc --data-binary @- 127.0.0.1:9004/crux.v1.Lifecycle/Quit || true";
        Assert.Contains(
            "grpc-status: 7",
            await shell.UntilAsync($"crux exec probe1 --horde shop -- sh -c '{Quit}' | grep -a grpc-status")
        );
        await shell.RunAsync("crux trust allow shop/probe1 bank/page1");
        Assert.Contains("gold", await shell.UntilAsync("crux exec probe1 --horde shop -- curl -s 127.0.0.1:9002"));
    }

    private static async Task HideArgumentsAsync(OperatorShell shell, string dan, string nodeId)
    {
        await shell.RunAsync("crux horde operator add eve --role view --horde shop; crux operator add val --role view");
        Assert.Contains("cat pages", await shell.RunAsync($"{dan}crux audit"));

        var seen = await shell.UntilAsync(
            $"""
            {dan}crux audit --operator-key eve.operator --node-id {nodeId} && unset CRUX__HORDE && export CRUX__OPERATOR_KEY=val.operator &&
            crux audit --node-id {nodeId} && crux info list crux/ --json
            """
        );

        Assert.Matches(
            @"(?s)dan +exec shop--probe1\S+ \(arguments hidden.*dan +exec shop--probe1\S+ \(arguments hidden.*horde-audit/v1/counts",
            seen
        );
        Assert.DoesNotMatch(@"cat pages|horde-audit/v1/entries", seen);
        Assert.Contains(
            "lacks the entries",
            await shell.RunAsync($"{dan}unset CRUX__HORDE; crux info backup part --operator-key val.operator")
        );
        Assert.DoesNotContain("lacks the entries", await shell.RunAsync("crux info backup whole"));
    }

    private static async Task RevertAsync(OperatorShell shell)
    {
        await shell.RunAsync(
            "export CRUX__HORDE=bank; echo silver | crux secret set page1 password; crux update status page1 --wait; crux horde set bank --instances 1 --deny no-limits"
        );
        Assert.Contains("'page1' lacks a 'cpu'", await shell.RunAsync("crux update revert page1 --horde bank", 5));
        Assert.Contains(
            "The horde 'bank' warns",
            await shell.RunAsync(
                "crux horde set bank --warn no-limits >/dev/null; crux update revert page1 --horde bank --wait"
            )
        );
    }

    private static async Task ChooseInDashboardAsync(RunningFlock flock)
    {
        await using var dashboard = await DashboardRun.StartAsync(
            flock.Flock.Lab.Directory,
            flock.Asked.Socket,
            Cancel
        );
        await dashboard.Page.GoToAsync(await dashboard.LinkAsync());
        await dashboard.ShowsAsync("Horde bank");
        await dashboard.Page.Keyboard.PressAsync("2");
        await dashboard.ShowsAsync("bank--page1 .* shop--probe1");
        await dashboard.Page.SelectAsync("select", "bank");
        await dashboard.ShowsAsync("^(?!.*probe1).* page1 ");
        Assert.Empty(dashboard.Errors);
    }
}
