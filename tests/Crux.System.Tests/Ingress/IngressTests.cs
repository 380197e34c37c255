using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;
using static Crux.System.Tests.Ingress.WebSite;

namespace Crux.System.Tests.Ingress;

/// <summary>Three nodes, from a list to HTTPS and through bad luck.</summary>
public sealed class IngressTests
{
    private const string Ordered = "route \"shop.example\" to http";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Routes_pass_requests_on_once_the_ports_are_free_and_name_and_limit_their_clients()
    {
        await using var flock = await CreateAsync();
        var site = new WebSite(flock);
        var routes = new RouteStory(site);
        await site.StartAsync();

        await NameWhatHasThePortAsync(site);
        await routes.PassAsync();
        await routes.NameTheClientAsync();
        await routes.LimitClientsAsync();
        await routes.ShowAsync();
    }

    [Fact]
    public async Task A_name_gets_one_certificate_even_if_the_node_that_orders_it_dies_and_a_given_one_is_served()
    {
        await using var flock = await CreateAsync();
        var site = await ServeAsync(flock);

        await OrderAsync(site);
        await PutAsync(site);
    }

    [Fact]
    public async Task No_request_fails_through_rollouts_a_new_gateway_and_the_loss_of_machines()
    {
        await using var flock = await CreateAsync();
        var site = await ServeAsync(flock);
        site.Write("one", Ordered);
        // With that folder, no order hangs.
        await site.Client.RunAsync("mkdir first; crux apply site.khan --wait");
        await site.Client.UntilAsync($"{Fingerprint(1)} && {Fingerprint(2)}");

        await RollOutAsync(site);
        await UpdateGatewayAsync(site);
        await LoseMachinesAsync(site);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_stopped_gateway_is_replaced_even_without_its_daemon_and_a_dead_node_stays_listed()
    {
        await using var flock = await CreateAsync();
        var site = await ServeAsync(flock);
        var (client, node) = (site.Client, flock.Nodes[1]);
        const string Serves =
            $"{Curl} --max-time 2 --resolve shop.internal:443:10.77.0.2 https://shop.internal/ | grep -x one";
        await client.UntilAsync(Serves);

        var stopped = Assert.Single(flock.Pids($"{node.Program} gateway", node));
        await client.RunAsync($"kill -STOP {stopped}");
        await client.UntilAsync("crux ingress | grep -E '^node2 .* stalled'");
        node.Process.Signal(LabSignal.Kill);
        await client.UntilAsync(Serves);
        Assert.DoesNotContain(stopped, flock.Pids($"{node.Program} gateway", node));

        await flock.PowerOffAsync(node);
        await client.UntilAsync("crux ingress | grep -E '^node2 +10.77.0.2 +80, 443 +lost'");
        await client.UntilAsync("crux status 2>&1 | tr -s ' \n' ' ' | grep 'ingress node node2 is lost'");
        await client.RunAsync("crux apply site.khan --wait");
        await client.UntilAsync("crux node forget node2");
        await client.UntilAsync("crux ingress >shown && ! grep node2 shown");
    }

    private static Task<RunningFlock> CreateAsync()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "The story has a container with a private network.");
        return RunningFlock.CreateAsync(3);
    }

    private static async Task<WebSite> ServeAsync(RunningFlock flock)
    {
        var site = new WebSite(flock);
        await site.StartAsync();
        site.Write("one");
        await site.Client.RunAsync("crux apply site.khan --wait");
        await TrustAsync(site);
        return site;
    }

    private static async Task TrustAsync(WebSite site)
    {
        await site.Client.UntilAsync(
            "curl -sf 10.77.0.2/.crux/health && cp roots.pem pebble-root.pem && crux ingress ca >>roots.pem"
        );
        await site.Client.UntilAsync($"{Curl} https://shop.internal/ | grep -x one");
    }

    // What a node shows for shop.example, if a client trusts it.
    private static string Fingerprint(int node) =>
        $"openssl s_client -connect 10.77.0.{node}:443 -servername shop.example -verify_return_error -CAfile pebble-root.pem "
        + "</dev/null 2>/dev/null | openssl x509 -noout -fingerprint 2>/dev/null";

    private static async Task NameWhatHasThePortAsync(WebSite site)
    {
        var other = site.Shells[1].Start("exec busybox httpd -f -p 80");
        await site.Shells[1].UntilAsync("curl -s -o /dev/null 127.0.0.1");
        site.Write("one");
        Assert.Matches(@"Port\s+80\s+is\s+in\s+use", await site.Client.RunAsync("crux apply site.khan --wait", 1));
        await site.Client.UntilAsync("curl -sk https://10.77.0.2/.crux/health | grep 503");
        const string Named =
            "2>&1 | tr -s ' \n' ' ' | grep -E \"ingress on node2 can't listen. Port 80 is in use by busybox \\(pid [0-9]+\\)\"";
        await site.Client.UntilAsync($"crux why web1 {Named}");
        await site.Client.RunAsync($"crux doctor {Named}");

        other.Signal(LabSignal.Kill);
        await TrustAsync(site);
    }

    private static async Task OrderAsync(WebSite site)
    {
        var client = site.Client;
        site.Write("one", $"{Ordered}\n route \"astray.example\" to http");
        await client.RunAsync("crux apply site.khan");
        var name = await client.UntilAsync("grep -s node first/node");
        var first = site.Flock.Nodes.Single(node => node.Name == name.Trim());
        first.Process.Signal(LabSignal.Kill);
        await first.Process.WaitForExitAsync(RunningFlock.Limit, Cancel);

        // The other node orders, and the name leads to the first node whichever that is.
        var other = first == site.Flock.Nodes[0] ? 2 : 1;
        var issued = await client.UntilAsync(Fingerprint(other));
        StartNode(first);
        Assert.Equal(issued, await client.UntilAsync(Fingerprint(3 - other)));
        Assert.Equal("1\n", await client.RunAsync("grep -c 'Issued certificate' pebble.log"));
        await client.UntilAsync(
            "crux status 2>&1 | tr -s ' \n' ' ' | grep 'astray.example does not lead to an ingress node: nothing answers'"
        );

        await client.RunAsync("crux ingress cert renew shop.example");
        await client.UntilAsync(
            $"[ \"$({Fingerprint(1)})\" != '{issued.Trim()}' ] && [ \"$({Fingerprint(1)})\" = \"$({Fingerprint(2)})\" ]"
        );
        Assert.Equal("one\n", await client.RunAsync($"{Curl} https://shop.example/"));
        await site.Shells[0]
            .UntilAsync(
                "curl -s 127.0.0.1:9464/metrics | grep '^crux_ingress_certificate_expiry_seconds.*shop.example'"
            );

        // The third node keeps group info and votes, and has no key of a certificate in the clear.
        const string Keys = "grep -rl -e 'PRIVATE KEY' --exclude-dir=launcher --exclude-dir=pastiche";
        var holders = await client.RunAsync(
            $"{Keys} {string.Join(' ', site.Flock.Nodes.Select(node => node.StateDirectory))} | grep -v 'node.key$'"
        );
        Assert.Equal(2, holders.Split('\n').Count(path => path.EndsWith("/ingress/table1", StringComparison.Ordinal)));
        Assert.DoesNotContain("/info", holders);
    }

    private static async Task PutAsync(WebSite site)
    {
        var client = site.Client;
        await client.RunAsync(SelfSigned("own", "DNS:*.example,DNS:astray.example"));
        Assert.Contains("belongs to none", await client.RunAsync("crux ingress cert put own.pem --key pebble.key", 5));
        await client.RunAsync("sed -i 's/$/\\r/' own.key; crux ingress cert put own.pem --key own.key");
        await client.UntilAsync(
            "curl -sf --cacert own.pem --resolve astray.example:443:10.77.0.2 https://astray.example/"
        );
        Assert.Matches(@"https://astray.example +web1 .* given, until", await client.RunAsync("crux ingress"));
        await client.RunAsync("crux ingress cert rm '*.example'");
    }

    private static async Task RollOutAsync(WebSite site)
    {
        site.Write("two", Ordered);
        Assert.Equal(
            ["200 one", "200 two"],
            await site.UnderLoadAsync("/ /slow POST", () => site.Client.RunAsync("crux apply site.khan --wait"))
        );

        site.Write("bad", Ordered);
        var report = "";
        await site.UnderLoadAsync("/ /", async () =>
            report = await site.Client.RunAsync("crux apply site.khan --wait", 1)
        );
        Assert.Matches(@"answered\s+\d+\s+of\s+\d+\s+calls\s+with\s+an\s+error", report);
        Assert.Equal(["200 two"], await site.UnderLoadAsync("/ /", () => Task.CompletedTask));
    }

    // Another build of the daemon starts another gateway.
    private static async Task UpdateGatewayAsync(WebSite site)
    {
        var (flock, node) = (site.Flock, site.Flock.Nodes[0]);
        var copy = flock.Flock.Lab.Directory.In("build");
        await site.Client.RunAsync($"cp -r {Path.GetDirectoryName(Programs.Fulcrum)} {copy}");
        var answers = await site.UnderLoadAsync("/ /slow POST", async () =>
        {
            var before = Assert.Single(flock.Pids($"{node.Program} gateway", node));
            node.Process.Signal(LabSignal.Terminate);
            await node.Process.WaitForExitAsync(RunningFlock.Limit, Cancel);
            node.Program = Path.Combine(copy, "fulcrum");
            StartNode(node);
            await site.Client.UntilAsync($"[ ! -e /proc/{before}/fd/1 ]");
            await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        });
        Assert.Equal(["200 two"], answers);
    }

    private static async Task RestartEmptyNodeAsync(WebSite site, FulcrumHost node)
    {
        var keyFile = Directory
            .GetFiles(Path.Combine(node.StateDirectory, "flock"), "key1", SearchOption.AllDirectories)
            .Single(path => path.EndsWith("/gateway/key1", StringComparison.Ordinal));
        var key = File.ReadAllBytes(keyFile);
        node.Process.Signal(LabSignal.Kill);
        await node.Process.WaitForExitAsync(RunningFlock.Limit, Cancel);
        // Longer than a launcher waits that has nothing to keep.
        await site.Client.RunAsync(
            $"for n in 1 2 3 4 5; do sleep 1; {Curl} -f --resolve shop.example:443:10.77.0.2 https://shop.example/ || exit; done"
        );
        StartNode(node);
        await site.Flock.Flock.WhenWholeAsync(site.Flock.Nodes, RunningFlock.Limit, Cancel);

        // The gateway still has its key. If the daemon announced another, no new tunnel would be accepted.
        await site.Client.UntilAsync("crux ingress | grep -E '^node2 .* draining'");
        Assert.Equal(key, File.ReadAllBytes(keyFile));
    }

    private static async Task LoseMachinesAsync(WebSite site)
    {
        var (flock, one) = (site.Flock, site.Shells[0]);
        await one.RunAsync("crux node drain node2");
        await one.UntilAsync("curl -s 10.77.0.2/.crux/health | grep 503");
        const string Explain =
            "{ crux lookup web1; crux members; sleep 2; crux ingress; crux doctor; crux ps; exit 1; }";
        Assert.Equal(
            "two\n",
            await site.Shells[1]
                .RunAsync($"{Curl} -f --resolve shop.example:443:10.77.0.2 https://shop.example/ || {Explain}")
        );

        // The second node has no instance now, and its ingress outlives its daemon all the same.
        await one.RunAsync("crux node drain node2 --wait");
        await RestartEmptyNodeAsync(site, flock.Nodes[1]);

        // Even the requests that were open on it succeed, because they are safe to repeat.
        await one.UntilAsync("crux ingress | grep 'web1.. on node3'");
        var answers = await site.UnderLoadAsync("/slow /slow /slow /", async () =>
        {
            await flock.Nodes[2].Host.SetLinkAsync(up: false, Cancel);
            await flock.PowerOffAsync(flock.Nodes[2]);
            await flock.Flock.WhenWholeAsync([.. flock.Nodes.Take(2)], RunningFlock.Limit, Cancel);
        });
        Assert.Equal(["200 two"], answers);

        // The first node returns alone: no leader, no group info and no key holder.
        var served = await one.RunAsync(Fingerprint(1));
        await flock.PowerOffAsync(flock.Nodes[0], flock.Nodes[1]);
        await one.RunAsync("curl -s 10.77.0.1", 7);
        StartNode(flock.Nodes[0]);
        await one.UntilAsync($"{Curl} https://shop.example/ | grep -x two");
        Assert.Equal(served, await one.RunAsync(Fingerprint(1)));
    }
}
