using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>A container of a Compose file keeps its files, obeys its restrictions and is restarted as it would be in Docker.</summary>
public sealed class ComposeContainerTests
{
    private const string Project = $$$"""
        name: shop
        x-tool: &tool
          image: {{{LabRegistry.Address}}}/tool:1
          stop_signal: SIGKILL
          deploy: {update_config: {monitor: 0s}}
        services:
          app:
            <<: *tool
            command: [sh, -c, "echo row >>/app/app.db; until rm /dev/shm/crash 2>/dev/null; do sleep 0.1; done; exit 3"]
            healthcheck: {test: "test -s /app/app.db", interval: 1s}
            volumes: ["./etc-app:/etc/app"]
            expose: ["80"]
          locked:
            <<: *tool
            user: "70:71"
            read_only: true
            cap_drop: [ALL]
            pids_limit: 20
            tmpfs: ["/run/app:mode=0700,uid=70,gid=71"]
            volumes: ["data:/data:ro"]
            secrets: [{source: key, uid: "70", gid: "5", mode: 0400}]
        volumes: {data: {}}
        secrets: {key: {file: ./key}}
        """;

    private const string Script = $$$"""
        name: once
        services:
          script: {image: "{{{LabRegistry.Address}}}/tool:1", command: [sh, -c, "echo ran; exit 3"]}
        """;

    private const string Rows = "crux exec shop-app -- busybox wc -l /app/app.db";

    [Fact]
    public async Task Its_files_last_until_it_is_deleted_its_restrictions_hold_and_a_failing_script_runs_once()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = await StartAsync(flock);
        await shell.RunAsync("crux apply compose.yaml --wait");
        Assert.Contains("exit code 3", await shell.RunAsync("crux apply once.yaml --wait", expected: 1));
        await ObeyRestrictionsAsync(shell);

        await shell.RunAsync("crux exec shop-app -- busybox touch /dev/shm/crash || true");
        await shell.UntilAsync($"{Rows} | grep ^2");
        Assert.Equal("failed", Assert.Single(await flock.PsAsync("once-script")).State);
        Assert.Equal("1\n", await shell.RunAsync("crux logs once-script | grep -cw ran"));

        await flock.PowerOffAsync(flock.Nodes[0]);
        flock.Nodes[0].Start();
        await shell.UntilAsync($"{Rows} | grep ^3");

        await shell.UntilAsync("crux restart shop-app --wait");
        await shell.UntilAsync($"{Rows} | grep ^4");
        await shell.RunAsync("crux scale shop-app 0 --wait; crux scale shop-app 1 --wait");
        await shell.UntilAsync($"{Rows} | grep ^5");
        Assert.Equal("failed", Assert.Single(await flock.PsAsync("once-script")).State);
        Assert.Equal("1\n", await shell.RunAsync("crux logs once-script | grep -cw ran"));

        var layers = $"find {flock.Nodes[0].StateDirectory} -path '*/scratch/layer' -prune";
        await shell.RunAsync($"{layers} | grep shop-app; crux delete shop --wait");
        await shell.UntilAsync($"! {layers} | grep shop-app");
    }

    private static async Task ObeyRestrictionsAsync(OperatorShell shell)
    {
        const string Write = "for f; do if (echo x >>$f) 2>/dev/null; then echo $f; fi; done";
        Assert.Equal("/etc/new\n", await InAsync("app", Write, "/etc/app/new /etc/app/db.conf /etc/new"));
        Assert.Equal("/run/app/x\n", await InAsync("locked", Write, "/data/x /crux/work/x /run/app/x"));
        Assert.Equal("2\n", await InAsync("locked", "grep -cE \" (/|/data) [^ ]+ ro,\" /proc/mounts"));
        Assert.Equal("0000000000000000\n", await InAsync("locked", "grep CapBnd /proc/1/status | cut -f2"));
        Assert.Equal(
            "400 70:5\nplum\n",
            await InAsync("locked", "stat -c \"%a %u:%g\" $1; cat $1", "/run/secrets/key")
        );
        Assert.Contains(
            "can't fork",
            await InAsync("locked", "(for i in $(seq 30); do sleep 2 >/dev/null 2>&1 & done) 2>&1; true")
        );

        Task<string> InAsync(string service, string script, string arguments = "") =>
            shell.RunAsync($"crux exec shop-{service} -- sh -c '{script}' sh {arguments}");
    }

    private static async Task<OperatorShell> StartAsync(RunningFlock flock)
    {
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
        flock.Nodes[0].Start();
        LabRegistry.Start(flock, shell);
        _ = new TestImage(
            lab.In("tool"),
            """{"Cmd":["/bin/busybox","sleep","1d"]}""",
            [
                ["app/"],
            ]
        );
        await LabRegistry.PushAsync(shell, "tool", "tool:1");

        flock.Write("compose.yaml", Project);
        flock.Write("once.yaml", Script);
        flock.Write("key", "plum\n");
        await shell.RunAsync("mkdir etc-app; echo password=quince >etc-app/db.conf");
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);
        return shell;
    }
}
