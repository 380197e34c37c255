using System.Text.Json;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Volumes;

namespace Crux.System.Tests.Backups;

public sealed class SiteRestoreTests
{
    private const string Shop = """
        ingress on label(edge)
        run shop1 {
          exec "run.sh" "${port.http}"
          port http
          route "shop.internal" to http
          env TOKEN = "${secret.token}"
          volume notes
          snapshot every "0 0 29 2 *" keep 3
        }
        """;

    private const string Program = """
        #!/bin/sh
        echo "started with $TOKEN"
        exec /usr/bin/python3 -m http.server "$1"
        """;

    private const string Build = """
        mkdir program; mv run.sh program; chmod 755 program/run.sh
        crux operator add night --role trust
        crux trust allow web shop1 --operator-key night.operator; crux trust deny batch '*'; crux trust mode strict shop1
        crux node admission approve
        crux node set edge=yes; crux node set edge=yes --socket node2.sock; crux node assign node1 pool=web
        crux trust revoke node1 --service web || true
        echo a-plain-file >file; crux files put file
        echo a-plain-secret | crux secret set shop1 token
        crux publish program --as shop1_1 --exec run.sh
        crux apply shop.khan --wait --operator-key night.operator
        crux info put shop/motd a-plain-value
        crux s3 key new ci --json >s3.json; crux s3 key new leaked >/dev/null
        """;

    private const string S3 = """
        key=$(python3 -c 'import json; key = json.load(open("s3.json")); print(key["accessKey"] + ":" + key["secretKey"])')
        s3() { curl -sf --retry 6 --retry-all-errors --aws-sigv4 aws:amz:us-east-1:s3 -u "$key" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"; }

        """;

    private const string Describe =
        S3
        + """
            crux lists db; crux lists shop; crux operator list; crux trust rules --json | grep -o '"\(rules\|modes\)":\[[^{]*\({[^}]*},\?\)*'
            crux node list --json | grep -o '"admission":"[a-z]*"'; crux info get shop/motd; s3 http://127.0.0.1:9000/things/one
            crux files get sha256:$(sha256sum <file | cut -c1-64) --out got >/dev/null; cat got; rm got
            s3 'http://127.0.0.1:9000/things/two?tagging='; s3 -I -H 'x-amz-checksum-mode: ENABLED' http://127.0.0.1:9000/things/two | grep crc32c
            """;

    // As docs/guides/backup.md shows it.
    private const string WithoutCrux = """
        export RESTIC_PASSWORD=$({ printf 'crux backup v1'; openssl pkey -in lab.operator -pubout |
          openssl pkeyutl -derive -inkey lab.operator -peerkey /dev/stdin; } | sha256sum | cut -c1-64)
        test $RESTIC_PASSWORD = $(crux backup password)
        id=$(restic snapshots --no-cache --no-lock --host shop1.0 --tag crux-receipt-v1 | grep -o 'of=[0-9a-f]*' | tail -1 | cut -c4-)
        restic restore --no-cache --no-lock $id --target out; cat out/notes/note
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact, Trait("Length", "Long")]
    public Task A_database_survives_its_node_and_a_site_all_nodes_with_a_directory_as_the_target() =>
        LoseAndRestoreAsync(minio: null);

    [Fact]
    public Task A_database_survives_its_node_and_a_site_all_nodes_with_a_real_bucket_if_there_is_one() =>
        LoseAndRestoreAsync(BackedUpFlock.Minio);

    private static async Task LoseAndRestoreAsync(string? minio)
    {
        await using var site = await BackedUpFlock.CreateAsync(minio);
        var flock = site.Flock;
        await site.StartAndSealAsync();
        await site.SetTargetAsync();
        var database = new BusyDatabase(flock);
        await database.StartAsync();
        flock.Write("shop.khan", Shop);
        flock.Write("run.sh", Program);
        await site.RunAsync(
            $"{Build}\n{S3}s3 -X PUT http://127.0.0.1:9000/things; s3 -X PUT -d a-plain-object http://127.0.0.1:9000/things/one"
        );
        await site.RunAsync(
            S3
                + "s3 -X PUT -d 123456789 -H 'x-amz-tagging: a-tag=1' -H 'x-amz-checksum-crc32c: 4waSgw==' http://127.0.0.1:9000/things/two"
        );
        await site.RunAsync(
            "cd node?.state/launcher/volumes/shop1.0/notes; echo a-plain-note >note; truncate -s 9M holes; chown --reference . *"
        );
        await site.UntilAsync("crux ingress ca >flock.pem");
        var monitorHost = flock.Nodes[0].Host;
        await site.RunAsync(
            $"crux alert add pulse http://{monitorHost.Address}:8098/ --type heartbeat --kind no-leader"
        );
        await site.UntilAsync("crux backup status | grep 'shop1.0 *pending'");

        var home = await database.CheckAsync();
        var rows = await ReadRowsAsync(site, home);
        Assert.Matches("(?s)db1.0 +data.*shop1.0 +notes.*site", await site.RunAsync("crux backup now"));
        await database.CheckAsync();
        var before = await site.RunAsync(Describe);
        Assert.Matches(
            "(?s)run db1.*run shop1.*night.*batch.*approve.*a-plain-value.*a-plain-object.*a-plain-file.*a-tag.*4waSgw==",
            before
        );
        Assert.Empty(await site.RunAsync($"grep -rlsF -e a-plain- -e pg_class -e shop1.0 {site.Folder} || true"));
        Assert.Empty(
            await site.RunAsync($"grep -rlsF -D skip -e {BackedUpFlock.SecretKey} -e $(crux backup password) . || true")
        );

        var homeId = Convert.ToHexStringLower(
            (await home.InsistAsync(node => node.StatusAsync(), Cancel)).Node.NodeId.Span
        );
        await LoseNodeAsync(site, home, rows);
        await site.RunAsync(
            $"crux backup ls | awk '$2 == \"site\" {{ print $1 }}' >first; crux s3 key rm leaked; crux node revoke {homeId} || true"
        );
        await site.UntilAsync("test $(crux backup ls | grep -c ' site ') = 2");
        await flock.PowerOffAsync([.. flock.Nodes.Where(node => node != home)]);
        // A restic of the killed leader may still write to its cache.
        await site.UntilAsync("rm -rf node?.state program");
        var repository = minio is null ? site.Url : $"s3:{site.Url}";
        Assert.EndsWith("a-plain-note\n", await site.RunAsync($"export RESTIC_REPOSITORY={repository}\n{WithoutCrux}"));

        await site.StartAndSealAsync("new");
        var monitor = monitorHost.Start("monitor", "python3", ["-m", "http.server", "8098"]);
        Assert.Matches(
            "(?s)night trust.*db1.0 gets the snapshot.*Add --yes",
            await site.RunAsync($"crux backup restore {site.Url}", expected: 1)
        );
        Assert.Matches(
            "(?s)stay revoked.*the S3 key leaked.*Revoked or denied nodes: 1",
            await site.RunAsync($"crux backup restore {site.Url} --snapshot $(cat first)", expected: 1)
        );
        Assert.DoesNotContain("night", await site.RunAsync("crux operator list"));
        Assert.Contains("The site is restored.", await site.RunAsync($"crux backup restore {site.Url} --yes"));
        Assert.Equal(before, await site.RunAsync(Describe));
        await site.UntilAsync("crux logs shop1 | grep 'started with a-plain-secret'");
        Assert.Equal("a-plain-note\n", await site.RunAsync("cat node?.state/launcher/volumes/shop1.0/notes/note"));
        await DemandRowsAsync(site, flock.Nodes.Single(node => Directory.Exists(BusyDatabase.PathOn(node))), rows);
        await DemandNodesAndRoutesAsync(site, homeId);
        Assert.True((await flock.JsonAsync("hold")).GetProperty("held").GetBoolean());

        // Repeating it changes nothing, and it is refused once the site is in use.
        await site.RunAsync($"crux backup restore {site.Url} --yes; crux hold release; crux backup verify");
        await DemandClaimAsync(site);
        await DemandSilenceUntilTestedAsync(site, monitor);
        Assert.Contains(
            "This flock is in use",
            await site.RunAsync($"crux backup restore {site.Url} --yes", expected: 5)
        );
        var parts = JsonElement
            .Parse(await site.RunAsync("crux backup status --json", expected: 1))
            .GetProperty("parts")
            .EnumerateArray();
        Assert.Equal(["db1.0 ok 1", "shop1.0 ok 2", "site ok 2"], parts.Select(Summarize));

        static string Summarize(JsonElement part) =>
            $"{part.GetProperty("subject")} {part.GetProperty("state")} {part.GetProperty("snapshots")}";
    }

    // It may be a trial, so no command writes to the repository, not even after the target is set again.
    private static async Task DemandClaimAsync(BackedUpFlock site)
    {
        const string Advice = "run 'crux backup target claim'";
        Assert.Contains(Advice, await site.RunAsync($"crux backup target set {site.Url} --every '0 0 29 2 *'"));
        Assert.Contains(Advice, await site.RunAsync("crux backup status", expected: 1));
        foreach (var command in new[] { "backup now", "volume snapshot shop1.0", "backup rm $(cat first)" })
            Assert.Contains(Advice, await site.RunAsync($"crux {command}", expected: 5));
        await site.RunAsync("crux backup target claim; crux volume snapshot shop1.0");
    }

    // A trial's heartbeat would hide that the real site is dead.
    private static async Task DemandSilenceUntilTestedAsync(BackedUpFlock site, LabProcess monitor)
    {
        await site.UntilAsync("crux status 2>&1 | grep \"run 'crux alert test pulse'\"");
        Assert.DoesNotContain("GET", monitor.Error);
        Assert.DoesNotContain(
            "restore",
            await site.RunAsync("crux alert test pulse; crux alert ls | grep pulse.*heartbeat")
        );
        await site.UntilAsync($"test $(grep -c GET {monitor.ErrorPath}) -ge 2");
    }

    private static async Task DemandNodesAndRoutesAsync(BackedUpFlock site, string revokedId)
    {
        var shown = await site.RunAsync("crux node list --json; crux trust rules; crux node assign; crux audit");
        Assert.Matches(
            $"(?s){revokedId}[^}}]*\"revoked\":true.*Revoked: keys of web.*name=new. pool=web.*root +volume restore db1.0",
            shown
        );
        Assert.DoesNotContain("name=node1", await site.RunAsync("crux node assign"));
        await site.RunAsync("test $(stat -c %b node?.state/launcher/volumes/shop1.0/notes/holes) -lt 100");
        // The ingress needs the attribute 'edge', and the client the flock's old authority.
        var calls = site.Flock.Nodes.Select(node =>
            $"curl -s --cacert flock.pem --resolve shop.internal:443:{node.Host.Address} https://shop.internal/"
        );
        await site.UntilAsync(string.Join(" || ", calls));
    }

    private static async Task LoseNodeAsync(BackedUpFlock site, FulcrumHost home, string[] rows)
    {
        var flock = site.Flock;
        var other = flock.Asked = flock.Nodes.First(node => node != home);
        await flock.PowerOffAsync(home);
        await site.UntilAsync(
            "crux why db1 --json | grep 'is the snapshot .* old.*crux volume restore db1.0 --lost --to NODE'"
        );
        Assert.Contains(
            "add --lost",
            await site.RunAsync($"crux volume restore db1.0.data --to {other.Name}", expected: 5)
        );
        await site.RunAsync($"crux volume restore db1.0.data --lost --to {other.Name}");
        Assert.DoesNotContain("missing", await site.RunAsync("crux volume ls"));
        await DemandRowsAsync(site, other, rows);
    }

    private static async Task DemandRowsAsync(BackedUpFlock site, FulcrumHost node, string[] rows)
    {
        await site.UntilAsync($"pg_isready -q -h {node.Host.Address}");
        Assert.NotEmpty(rows);
        Assert.Empty(rows.Except(await ReadRowsAsync(site, node)));
    }

    private static async Task<string[]> ReadRowsAsync(BackedUpFlock site, FulcrumHost node) =>
        (
            await site.RunAsync(
                $"psql -XAt -h {node.Host.Address} postgres shop -c 'select string_agg(id::text, chr(32)) from orders'"
            )
        )
            .Trim()
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
