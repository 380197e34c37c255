using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>Everyday mistakes with a Compose project. None of them may cost data.</summary>
public sealed class SafeChangeTests
{
    private const string Project = $$$"""
        name: shop
        x-quick: &quick
          stop_signal: SIGKILL
          deploy: {update_config: {monitor: 0s}}
        services:
          db:
            <<: *quick
            image: {{{LabRegistry.Address}}}/db:latest
            environment: {BINDPW: "${BINDPW}"}
            ports: ["127.0.0.1:9090:80"]
          files:
            <<: *quick
            image: {{{LabRegistry.Address}}}/tool:1
            volumes: ["./uploads:/uploads"]
          migrate:
            image: {{{LabRegistry.Address}}}/tool:1
            command: busybox wget -qO- http://db/cgi-bin/${SCRIPT}
            depends_on: [db]
          web:
            <<: *quick
            image: {{{LabRegistry.Address}}}/tool:1
            env_file: [{path: web.env, required: false}]
            depends_on: {migrate: {condition: service_completed_successfully}}
        """;

    private const string Pids = "crux ps --json | grep -oP '\"pid\": ?\\K[1-9][0-9]*' | sort";

    [Fact]
    public async Task A_fresh_checkout_a_missing_file_a_moved_tag_and_a_second_replica_cost_no_data()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = await StartAsync(flock);
        await shell.RunAsync("crux apply compose.yaml --wait");
        var pids = await shell.RunAsync(Pids);
        Assert.DoesNotContain(
            "quince",
            await shell.RunAsync("crux lists shop; crux manifest get shop-db; crux manifest get shop-web")
        );
        Assert.Equal("quince-69\n", await shell.RunAsync("crux exec shop-web -- sh -c 'echo $V69'"));
        Assert.Contains("=127.0.0.1:9090", await shell.RunAsync("crux ps shop-db"));

        await shell.RunAsync("mkdir fresh; cp compose.yaml fresh");
        var refusal = await shell.RunAsync("crux apply fresh/compose.yaml", expected: 1);
        Assert.Contains("BINDPW is not set, so the service would lose the value of BINDPW", refusal);
        Assert.Contains("web.env does not exist", refusal);
        Assert.Contains("SCRIPT is not set, but had a value", refusal);

        await LabRegistry.PushAsync(shell, "db-2", "db:latest");
        var kept = await shell.RunAsync("cp .env web.env fresh; crux apply fresh/compose.yaml --wait");
        Assert.Contains("db:latest has a newer image", kept);
        var replicas = "sed 's/^    ports.*/    scale: 2/' compose.yaml >two.yaml; BINDPW=plum crux apply two.yaml";
        Assert.Contains("--switch-volumes", await shell.RunAsync(replicas, expected: 1));
        Assert.Equal(pids, await shell.RunAsync(Pids));
        Assert.Equal("kept\n", await shell.RunAsync("crux exec shop-files -- busybox cat /uploads/photo"));

        await shell.RunAsync("crux delete compose.yaml --wait");
        Assert.Contains("add --pull", await shell.RunAsync("crux apply compose.yaml", expected: 1));
        await shell.RunAsync("crux volume rm shop-db.0.db-data; crux apply compose.yaml --wait");
        Assert.Equal("migrated by 2\n", await shell.RunAsync("crux exec shop-db -- busybox cat /data/tables"));

        await LabRegistry.PushAsync(shell, "db-1", "db:latest");
        await shell.RunAsync("crux apply compose.yaml --pull --wait");
        Assert.Equal(
            "1\nmigrated by 2\n",
            await shell.RunAsync("crux exec shop-db -- busybox cat /version /data/tables")
        );

        Assert.Contains("Applied the list", await shell.RunAsync("BINDPW=plum crux apply compose.yaml --wait"));
        var failing =
            "sed 's/wget -qO- /false /; s/^    env_file.*/&\\n    working_dir: \\//' compose.yaml >failing.yaml";
        var failure = await shell.RunAsync($"{failing}; BINDPW=plum crux apply failing.yaml --wait", expected: 1);
        Assert.Contains("crux logs shop-migrate", failure);
    }

    private static async Task<OperatorShell> StartAsync(RunningFlock flock)
    {
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
        flock.Nodes[0].Start("--consent", flock.Write("consent", $"mount \"{lab.FullName}\"\n"));
        LabRegistry.Start(flock, shell);

        const string Server = """{"Volumes":{"/data":{}},"Cmd":["/bin/busybox","httpd","-f","-h","/www"]}""";
        const string Migrate =
            "www/cgi-bin/migrate = #!/bin/sh\necho migrated by $(cat /version) >/data/tables; printf '\\n\\n'";
        _ = new TestImage(
            lab.In("db-1"),
            Server,
            [
                [Migrate, "version = 1"],
            ]
        );
        _ = new TestImage(
            lab.In("db-2"),
            Server,
            [
                [Migrate, "version = 2"],
            ]
        );
        _ = new TestImage(lab.In("tool"), """{"Cmd":["/bin/busybox","sleep","1d"]}""", []);
        await LabRegistry.PushAsync(shell, "db-1", "db:latest");
        await LabRegistry.PushAsync(shell, "tool", "tool:1");

        flock.Write("compose.yaml", Project);
        flock.Write(".env", "BINDPW=quince\nSCRIPT=migrate\n");
        flock.Write("web.env", string.Concat(Enumerable.Range(0, 70).Select(number => $"V{number}=quince-{number}\n")));
        await shell.RunAsync("mkdir uploads; echo kept >uploads/photo");
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);
        return shell;
    }
}
