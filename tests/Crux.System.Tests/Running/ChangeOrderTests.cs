using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>A real PostgreSQL, its migration and an application, which share one password.</summary>
[Trait("Length", "Long")]
public sealed class ChangeOrderTests
{
    private const string Project = $$$"""
        name: shop
        services:
          db:
            image: {{{LabRegistry.Address}}}/postgres:1
            environment: {POSTGRES_PASSWORD: "${PW}", DATA: /var/lib/postgresql/data}
            shm_size: 256mb
            volumes: ["data:/var/lib/postgresql/data"]
            healthcheck: {test: psql -h 127.0.0.1 -U postgres -c "select 1", interval: 2s}
          migrate:
            image: {{{LabRegistry.Address}}}/postgres:1
            environment: {PGPASSWORD: "${PW}"}
            command: psql -h db -U postgres -c "select pg_sleep(4)"
            depends_on: {db: {condition: service_healthy}}
          web:
            image: {{{LabRegistry.Address}}}/postgres:1
            environment: {PGPASSWORD: "${PW}"}
            command: busybox sleep 100000
            init: true
            depends_on: {migrate: {condition: service_completed_successfully}}
          extra:
            image: {{{LabRegistry.Address}}}/postgres:1
            command: busybox ${EXTRA:-sleep 100000}
            init: true
        volumes: {data: }
        """;

    private const string Query = "crux exec shop-web -- psql -h db -U postgres -Atc 'select 7'";

    [Fact]
    public async Task A_changed_password_goes_through_the_database_the_migration_and_the_application()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = await StartAsync(flock);
        await shell.RunAsync("PW=pear crux apply compose.yaml --wait");

        // As with the public image, the variable changes nothing in a database that exists.
        var failed = await shell.RunAsync("PW=plum crux apply compose.yaml --wait", expected: 1);
        TestContext.Current.TestOutputHelper?.WriteLine(failed);
        Assert.Contains("Run 2 of shop-migrate", failed);
        Assert.Contains("password authentication failed", failed);
        Assert.Equal("7\n", await shell.RunAsync(Query));
        await shell.RunAsync("crux scale shop-web 2 --wait");

        await shell.RunAsync(Alter("plum"));
        await shell.RunAsync("PW=plum crux apply compose.yaml --wait");
        Assert.Equal("7\n", await shell.RunAsync(Query));

        await shell.RunAsync($"{Alter("fig")} && PW=fig crux apply compose.yaml --wait");
        Assert.Equal("7\n", await shell.RunAsync(Query));
        Assert.DoesNotContain("revert", await shell.RunAsync("crux update history shop-web"));

        Assert.Contains("was reverted", await shell.RunAsync("PW=fig EXTRA=false crux apply compose.yaml --wait", 1));
        var history = await shell.RunAsync("crux update history shop-extra | grep -c reverted");
        await shell.RunAsync("crux scale shop-web 2 --wait && crux scale shop-web 0 --wait");
        Assert.Equal(history, await shell.RunAsync("crux update history shop-extra | grep -c revert"));

        static string Alter(string password) =>
            $"echo \"alter role postgres password '{password}'\" | crux exec -i shop-db -- psql -h 127.0.0.1 -U postgres";
    }

    private static async Task<OperatorShell> StartAsync(RunningFlock flock)
    {
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
        flock.Nodes[0].Start();
        LabRegistry.Start(flock, shell);
        DebianImages.Postgres(lab.In("postgres-1"));
        await LabRegistry.PushAsync(shell, "postgres-1", "postgres:1");
        flock.Write("compose.yaml", Project);
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);
        return shell;
    }
}
