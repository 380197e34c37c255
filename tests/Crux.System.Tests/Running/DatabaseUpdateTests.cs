using System.Globalization;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>Real PostgreSQL from a Compose file, with its data in a folder beside that file.</summary>
public sealed class DatabaseUpdateTests
{
    private const string Registry = LabRegistry.Address;

    private const string Project = $$"""
        name: shop
        services:
          db:
            image: {{Registry}}/postgres:1
            environment:
              DATA: /var/lib/postgresql/data
              TZ: ${ZONE:-UTC}
            volumes:
              - ./pgdata:/var/lib/postgresql/data
            healthcheck: {test: [CMD, psql, -h, 127.0.0.1, -U, postgres, -c, select 1], interval: 1s}
            deploy: {update_config: {monitor: 1s} }
          writer:
            image: {{Registry}}/postgres:1
            environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: pear, PGCONNECT_TIMEOUT: "2"}
            depends_on: {db: {condition: service_healthy} }
            stop_signal: SIGKILL
            command:
              - sh
              - -c
              - psql -qc 'create table rows (n int)'; n=0; while :; do n=$$((n+1)); psql -qc "insert into rows values ($$n)" && echo "committed $$n"; sleep 0.05; done
        """;

    private const string Committed = "crux logs shop-writer --tail 100000 | grep -oP 'committed \\K[0-9]+'";

    [Fact]
    public async Task Every_row_that_was_acknowledged_during_an_update_is_there_afterwards()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = await StartAsync(flock);
        await RefuseOutsideWritersAsync(shell);
        await shell.RunAsync("crux apply compose.yaml --wait");
        await shell.UntilAsync($"[ $({Committed} | wc -l) -ge 5 ]");

        await shell.RunAsync("ZONE=CET crux apply compose.yaml --wait");
        var before = Numbers(await shell.RunAsync(Committed));
        await shell.UntilAsync($"[ $({Committed} | wc -l) -ge {before.Count + 5} ]");

        var acknowledged = Numbers(await shell.RunAsync(Committed));
        var stored = Numbers(
            await shell.RunAsync("crux exec shop-db -- psql -h 127.0.0.1 -U postgres -Atc 'select n from rows'")
        );
        Assert.Empty(acknowledged.Except(stored));
        Assert.Equal("CET\n", await shell.RunAsync("crux exec shop-db -- sh -c 'echo $TZ'"));
        Assert.DoesNotContain("not properly shut down", await shell.RunAsync("crux logs shop-db --tail 1000"));
        Assert.Matches(
            @"shop-db\.0\.mount-pgdata-\w+ +node1 +in-use +- +/\S+/pgdata",
            await shell.RunAsync("crux volume ls")
        );
    }

    [Fact]
    public async Task A_moved_or_linked_folder_gets_no_second_writer_and_stops_no_database()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = await StartAsync(flock);
        const string Sql = "crux exec wiki-db -- psql -h 127.0.0.1 -U postgres -qAtc";
        await shell.RunAsync(
            $"""
            mkdir wiki; mv pgdata wiki; sed '/^name:/d; /^  writer:/,$d' compose.yaml >wiki/compose.yaml
            crux apply wiki/compose.yaml --wait
            {Sql} 'create table pages as select 7 as n'
            """
        );
        var started = await shell.RunAsync($"{Sql} 'select pg_postmaster_start_time()'");

        Assert.Matches(
            @"already\s+writes",
            await shell.RunAsync("ln -s wiki link; crux apply link/compose.yaml --wait", expected: 1)
        );
        await shell.RunAsync("crux delete link --wait");
        Assert.Matches(
            @"already\s+writes",
            await shell.RunAsync("mv wiki prod; crux apply prod/compose.yaml --wait", expected: 1)
        );
        await shell.RunAsync("crux delete prod --wait");
        const string Update = "ZONE=CET crux apply prod/compose.yaml --project-name wiki --wait";
        Assert.Matches(@"moved\s+here,\s+add\s+--switch-volumes", await shell.RunAsync(Update, expected: 1));
        Assert.Equal(started, await shell.RunAsync($"{Sql} 'select pg_postmaster_start_time()'"));

        await shell.RunAsync($"{Update} --switch-volumes");
        Assert.Equal("7\n", await shell.RunAsync($"{Sql} 'select n from pages'"));
        Assert.Matches(@"/prod/pgdata.* snapshot", await shell.RunAsync("crux lists wiki"));
    }

    // As Docker would run them: each sees the folder at another path, in namespaces of its own.
    private static async Task RefuseOutsideWritersAsync(OperatorShell shell)
    {
        foreach (
            var (use, named) in new[]
            {
                ("exec 3>>/media/password", @"\(sleep\)\s+has\s+/media/password\s+open\s+for\s+writing"),
                ("cd /media", @"\(sleep\)\s+of\s+another\s+container\s+works\s+in\s+/media"),
            }
        )
        {
            var outsider = shell.Start(
                $"exec unshare --mount --pid --kill-child sh -c 'mount --bind pgdata /media; {use}; echo up; exec sleep inf'"
            );
            await Networks.AddressTests.WhenPrintedAsync(outsider, "up");
            var refusal = await shell.RunAsync("crux apply compose.yaml --wait", expected: 1);
            Assert.Matches($"(?s){named}.*'shared'", refusal);
            await shell.RunAsync("crux delete shop --wait; [ \"$(ls pgdata)\" = password ]");
            outsider.Signal(LabSignal.Kill);
            await outsider.WaitForExitAsync(RunningFlock.Limit, TestContext.Current.CancellationToken);
        }
    }

    private static List<int> Numbers(string lines) =>
        [
            .. lines
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => int.Parse(line, CultureInfo.InvariantCulture)),
        ];

    private static async Task<OperatorShell> StartAsync(RunningFlock flock)
    {
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
        flock.Nodes[0].Start("--consent", flock.Write("consent", $"mount \"{lab.FullName}\"\n"));
        LabRegistry.Start(flock, shell);
        DebianImages.Postgres(lab.In("postgres-1"));
        await LabRegistry.PushAsync(shell, "postgres-1", "postgres:1");
        flock.Write("compose.yaml", Project);
        // A folder that holds files is mounted.
        await shell.RunAsync("mkdir pgdata; touch pgdata/password; chown -R 70:71 pgdata");
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);
        return shell;
    }
}
