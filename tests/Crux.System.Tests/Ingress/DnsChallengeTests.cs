using Crux.System.Tests.Running;
using static Crux.System.Tests.Ingress.WebSite;

namespace Crux.System.Tests.Ingress;

/// <summary>lego, pebble and the name server Knot, on nodes that can reach only each other.</summary>
public sealed class DnsChallengeTests
{
    private const string Secret = "c2VjcmV0IG9mIHRoZSB0ZXN0J3MgbmFtZSBzZXJ2ZXI=";

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_wildcard_and_a_name_without_an_address_get_certificates_and_one_of_another_zone_keeps_its_own()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "The story mounts files.");
        await using var flock = await RunningFlock.CreateAsync(3);
        var site = new WebSite(flock);
        var client = site.Client;
        StartNameServer(site);
        await site.StartAsync("-dnsserver 10.77.0.3:53");
        const string Routes = "route \"*.wild.example\" to http\n route \"hidden.wild.example\" to http";
        site.Write("one", $"{Routes}\n route \"shop.example\" to http", ingress: "dns \"rfc2136\"");

        // With that folder, no order hangs.
        await client.RunAsync("mkdir first; crux apply site.khan --wait");
        await client.UntilAsync("crux ingress 2>&1 | tr -s ' \n' ' ' | grep 'rfc2136 has no settings'");
        // Only the HTTP challenge can have given this one.
        await client.UntilAsync($"{Curl} https://shop.example/ | grep -x one");
        await client.RunAsync(
            "crux manifest set crux-ingress RFC2136_NAMESERVER=10.77.0.3 RFC2136_TSIG_KEY=acme RFC2136_TSIG_ALGORITHM=hmac-sha256. "
                + "RFC2136_POLLING_INTERVAL=1 LEGO_DNS_RESOLVERS=10.77.0.3:53"
        );
        await client.RunAsync($"echo {Secret} | crux secret set crux-ingress RFC2136_TSIG_SECRET");
        foreach (var name in (string[])["*", "hidden"])
            await client.UntilAsync($"crux ingress cert renew '{name}.wild.example'");

        await client.UntilAsync($"{Curl} https://a.wild.example/ | grep -x one");
        await client.UntilAsync(
            $"{Curl} -v --resolve hidden.wild.example:443:10.77.0.2 https://hidden.wild.example/ 2>&1 "
                + "| grep -F \"cert's \\\"hidden.wild.example\""
        );
        Assert.Equal("", await client.RunAsync("dig +short @10.77.0.3 TXT _acme-challenge.wild.example"));
        var states = string.Join(' ', flock.Nodes.Select(node => node.StateDirectory));
        await client.RunAsync($"! grep -rlF -D skip {Secret} {states}");
    }

    private static void StartNameServer(WebSite site)
    {
        var lab = site.Flock.Flock.Lab.Directory.FullName;
        const string Head = "@ 1 SOA ns.wild.example. ops 1 60 60 60 1\n@ 1 NS ns.wild.example.\n";
        site.Flock.Write("wild.example.zone", $"{Head}ns 1 A 10.77.0.3\n");
        site.Flock.Write("shop.example.zone", $"{Head}@ 1 A 10.77.0.1\n");
        site.Flock.Write(
            "knot.conf",
            $"""
            server:
              rundir: {lab}
              listen: 10.77.0.3@53
            database:
              storage: {lab}
            key:
              - id: acme
                algorithm: hmac-sha256
                secret: {Secret}
            acl:
              - id: update
                key: acme
                action: update
            zone:
              - domain: wild.example
                storage: {lab}
                acl: update
              - domain: shop.example
                storage: {lab}

            """
        );
        site.Client.Start("exec knotd -c knot.conf >knot.log 2>&1");
    }
}
