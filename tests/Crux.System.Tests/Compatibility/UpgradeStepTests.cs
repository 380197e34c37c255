using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Compatibility;

/// <summary>Takes the changelog's steps for changed defaults, on services that the last release has started and backed up.</summary>
public sealed class UpgradeStepTests
{
    private const string Registry = "127.0.0.1:5000";

    private const string Site = """
        ingress on all
        run site1 {
          exec "/bin/sh" "-c" "echo shop >index.html; exec busybox httpd -f -p ${port.http}"
          port http
          check tcp on http
          route "http://shop.internal" to http
        }
        """;

    private const string Database = """
        run db1 {
          exec "/bin/sleep" "infinity"
          env DATA = "${volume.data}"
          volume data
          volume journal
          snapshot every "0 0 29 2 *" keep 2
        }
        run cache1 {
          exec "/bin/sleep" "infinity"
          volume pages
        }
        """;

    private const string Job = """every "0 3 29 * 1" run report1 { exec "/bin/true" }""";

    private const string Team = """
        run team1 {
          exec "/bin/sleep" "infinity"
          env ROUND = "one"
          watch 0s
        }
        """;

    private const string Box = $$"""
        run box1 {
          image "{{Registry}}/cached:1"
          env ROUND = "one"
          watch 0s
        }
        """;

    private const string Project = $$"""
        name: blog
        services:
          web:
            image: {{Registry}}/app:1
            deploy: {update_config: {monitor: 1s} }
            environment: {ZONE: "${ZONE}"}
            volumes: ["uploads:/data"]
        volumes:
          uploads:
        """;

    private const string Ask = "curl -s -o /dev/null -w '%{http_code}\\n' -H 'Host: shop.internal'";

    [Fact]
    [Trait("Length", "Long")]
    public async Task What_ran_keeps_running_and_each_step_of_the_changelog_ends_its_refusal()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(3);
        var mixed = new MixedFlock(flock);
        var today = mixed.Shell(Release.Today);
        await mixed.StartOldAsync();
        await FillAsync(flock, mixed.Shell(Release.Old));
        var pids = await ReadPidsAsync(mixed.Shell(Release.Old));

        foreach (var node in flock.Nodes)
        {
            await mixed.UpgradeAsync(node);
            await today.UntilAsync($"{Ask} {node.Host.Address} | grep 200");
        }

        await today.RunAsync("for list in site db films box; do crux apply $list.khan --wait; done");
        Assert.Equal(pids, await ReadPidsAsync(today));
        await GuardRouteAsync(today);
        await ShareMountAsync(today);
        await CoverImagesVolumeAsync(today);
        await SplitScheduleAsync(today);
        await KeepHordeOnNodesNetworkAsync(today);
        await ChangeProjectAsync(today);
        await UseOldBackupsAsync(today);
    }

    private static async Task FillAsync(RunningFlock flock, OperatorShell old)
    {
        var lab = flock.Flock.Lab.Directory;
        flock.Write(
            "registry.yml",
            $"version: 0.1\nstorage: {{filesystem: {{rootdirectory: {lab.In("registry")}}}}}\nhttp: {{addr: '{Registry}'}}\n"
        );
        old.Start("exec docker-registry serve registry.yml");
        await PushAsync(old, lab.In("app"), "app:1", "");
        await PushAsync(old, lab.In("cached"), "cached:1", """, "Volumes": {"/data": {} }""");
        _ = WriteImage(lab.In("next"), """, "Env": ["BUILD=next"]""");

        var films = $$"""
            run films1 {
              image "{{Registry}}/app:1"
              mount "{{lab.In("films")}}" at "/data"
              watch 0s
            }
            """;
        flock.Write("site.khan", Site);
        flock.Write("db.khan", Database);
        flock.Write("job.khan", Job);
        flock.Write("team.khan", Team);
        flock.Write("box.khan", Box);
        flock.Write("films.khan", films);
        flock.Write("compose.yaml", Project);
        await old.UntilAsync("crux lists");
        await old.RunAsync(
            """
            mkdir films backups; echo ZONE=CET >.env
            crux horde create team --nodes all
            crux apply job.khan
            crux apply team.khan --horde team
            for file in site.khan db.khan box.khan films.khan compose.yaml; do crux apply $file; done
            """
        );
        await old.UntilAsync("test $(crux ps | grep -c ' serving ') = 7");
        await old.RunAsync(
            """
            crux exec db1 -- sh -c 'echo before >$DATA/row'
            crux backup target set $LAB/backups --every '0 0 29 2 *'
            crux volume snapshot db1.0
            crux info backup old.backup
            """
        );
    }

    private static TestImage WriteImage(string folder, string settings) =>
        new(
            folder,
            $$"""{"Cmd": ["/bin/busybox", "sleep", "86400"], "StopSignal": "SIGKILL" {{settings}} }""",
            [
                ["data/"],
            ]
        );

    private static Task<string> PushAsync(OperatorShell shell, string folder, string tag, string settings) =>
        shell.UntilAsync(Push(WriteImage(folder, settings).Folder, tag));

    private static string Push(string folder, string tag) =>
        $"skopeo copy -q --dest-tls-verify=false oci:{folder} docker://{Registry}/{tag}";

    private static Task<string> ReadPidsAsync(OperatorShell shell, string service = "") =>
        shell.RunAsync($"""crux ps {service} --json | grep -o '"pid":[0-9]*' | sort""");

    /// <summary>Demands a refusal that names its remedy.</summary>
    private static async Task AssertRefusedAsync(OperatorShell shell, string command, string remedy)
    {
        var said = await shell.RunAsync($"if {command} >said 2>&1; then cat said; exit 1; fi; tr -s ' \\n' ' ' <said");
        Assert.Contains(remedy, said);
    }

    private static async Task GuardRouteAsync(OperatorShell today)
    {
        await today.RunAsync("""sed -i 's/to http$/& { allow "192.0.2.1" }/' site.khan; crux apply site.khan --wait""");
        Assert.Equal("403\n403\n403\n", await today.RunAsync($"for n in 1 2 3; do {Ask} 10.77.0.$n; done"));
    }

    private static async Task ShareMountAsync(OperatorShell today)
    {
        var pid = await ReadPidsAsync(today, "films1");
        await today.RunAsync("""sed -i 's|at "/data"|& shared|' films.khan; crux apply films.khan --wait""");
        Assert.Equal(pid, await ReadPidsAsync(today, "films1"));
        await today.RunAsync("crux scale films1 2 --wait");
    }

    private static async Task CoverImagesVolumeAsync(OperatorShell today)
    {
        await today.RunAsync("sed -i s/one/two/ box.khan");
        await AssertRefusedAsync(today, "crux apply box.khan", "tmpfs");
        await today.RunAsync("""sed -i 's|watch 0s|&\n  tmpfs "/data"|' box.khan; crux apply box.khan --wait""");
    }

    private static async Task SplitScheduleAsync(OperatorShell today)
    {
        Assert.Contains("report1", await today.RunAsync("crux jobs"));
        await today.RunAsync("sed -i s/true/false/ job.khan");
        await AssertRefusedAsync(today, "crux apply job.khan", "weekday");
        await today.RunAsync("sed -i 's/29 \\* 1/29 * */' job.khan; crux apply job.khan");
    }

    private static async Task KeepHordeOnNodesNetworkAsync(OperatorShell today)
    {
        const string Apply = "crux apply team.khan --horde team --wait";
        const string Addresses = "crux exec team1 --horde team -- busybox ip -o -4 address";
        Assert.Contains("10.77.0.", await today.RunAsync(Addresses));
        await today.RunAsync($"sed -i s/one/two/ team.khan; {Apply}");
        Assert.DoesNotContain("10.77.0.", await today.RunAsync(Addresses));

        await today.RunAsync("sed -i 's/watch 0s/&\\n  network host/' team.khan");
        await AssertRefusedAsync(today, Apply, "host-network");
        await today.RunAsync($"crux horde set team --allow host-network; {Apply}");
        Assert.Contains("10.77.0.", await today.RunAsync(Addresses));
    }

    private static async Task ChangeProjectAsync(OperatorShell today)
    {
        const string Apply = "crux apply compose.yaml --wait";
        const string Build = "crux exec blog-web -- /bin/sh -c 'echo $ZONE $BUILD'";
        await today.RunAsync($"{Apply}; mv .env away");
        await AssertRefusedAsync(today, Apply, "ZONE");
        await today.RunAsync($"mv away .env; {Push("next", "app:1")}; {Apply}");
        Assert.Equal("CET\n", await today.RunAsync(Build));
        await today.RunAsync($"{Apply} --pull");
        Assert.Equal("CET next\n", await today.RunAsync(Build));

        await AssertRefusedAsync(today, "crux scale blog-web 2", "shared");
        await today.RunAsync($"sed -i 's/^  uploads:/& {{x-crux: shared}}/' compose.yaml; {Apply}");
        await today.RunAsync("crux scale blog-web 2 --wait");
    }

    private static async Task UseOldBackupsAsync(OperatorShell today)
    {
        const string Status = "{ crux backup status || true; }";
        await today.UntilAsync($"{Status} | grep 'cache1.0 *pending'");
        await today.RunAsync("sed -i 's/volume pages/&\\n  snapshot never/' db.khan; crux apply db.khan --wait");
        await today.UntilAsync($"! {Status} | grep 'cache1.0 *pending'");

        await today.RunAsync("crux exec db1 -- sh -c 'echo after >$DATA/row'; crux scale db1 0 --wait");
        await AssertRefusedAsync(today, "crux volume restore db1.0.data --overwrite", "db1.0.journal");
        await today.RunAsync("crux volume restore db1.0 --overwrite; crux scale db1 1 --wait");
        Assert.Equal("before\n", await today.RunAsync("crux exec db1 -- sh -c 'cat $DATA/row'"));
        await today.RunAsync("crux volume snapshot db1.0");
        await today.RunAsync("""crux backup rm $(crux backup ls | awk '$2 == "db1.0" { print $1; exit }')""");

        await today.RunAsync("crux info restore old.backup --force");
        await today.UntilAsync("""crux hold --json | grep '"held":true'""");
        await today.RunAsync("crux hold release");
        Assert.Contains(Site, await today.RunAsync("crux lists site"));
    }
}
