using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Networks;

/// <summary>One Compose file on a flock that starts with one node and grows to three.</summary>
public sealed class ComposeTests
{
    private const string Registry = LabRegistry.Address;

    private const string Project = $$$"""
        name: shop
        x-app: &app
          image: {{{Registry}}}/shop:${VERSION:-1}
          environment:
            DATABASE_URL: postgres://postgres:${DB_PASSWORD}@db/postgres
        services:
          proxy:
            image: {{{Registry}}}/nginx:1
            ports: ["8080:80", "127.0.0.1:9000-9001:81-82"]
            volumes: ["./nginx.conf:/etc/nginx/nginx.conf:ro"]
            deploy: {placement: {constraints: [node.hostname == node1]}}
          web:
            <<: *app
            restart: unless-stopped
            tmpfs: /seed
            deploy: {replicas: 3, update_config: {parallelism: 0, monitor: 1s}}
            healthcheck: {test: "wget -qO- http://web:8000/cgi-bin/visit", interval: 2s}
            depends_on:
              migrate: {condition: service_completed_successfully}
              cache: {condition: service_started}
          migrate:
            <<: *app
            command: [sh, -c, 'psql "$$DATABASE_URL" -c "create table if not exists versions (name text); insert into versions values ($$(cat /version))"']
            depends_on: {db: {condition: service_healthy}}
          worker:
            image: {{{Registry}}}/shop:1
            command: [sh, -c, "while :; do redis-cli -h cache ping >/out/pong.new; mv /out/pong.new /out/pong; sleep 1; done"]
            stop_signal: SIGKILL
            volumes: ["results:/out", "notes:/seed"]
            networks: [back]
          db:
            image: {{{Registry}}}/postgres:1
            environment: [DATA=/data]
            volumes: ["./pgdata:/data"]
            healthcheck: {test: [CMD, psql, -h, 127.0.0.1, -U, postgres, -c, select 1], interval: 2s}
          cache:
            image: {{{Registry}}}/shop:1
            command: redis-server --protected-mode no --dir /seed
            volumes: ["results:/results", "/seed", "./nginx.conf:/seed/inside.conf:ro"]
            networks: [default, back]
        networks:
          back: {internal: true}
        volumes:
          results:
            x-crux: {owner: cache}
          notes:
        """;

    private const string Nginx = """
        user app; pid /run/nginx.pid; error_log stderr; events {}
        http { access_log off; resolver 127.0.0.11 ipv6=off;
          server { listen 80; location / { set $to web; proxy_pass http://${to}:8000/cgi-bin/visit; } }
          server { listen 82; return 200 "local\n"; }
        }
        """;

    // It answers with its version only if both stores answer, and its own migration has run.
    private const string Visit = """
        #!/bin/sh
        redis-cli -h cache incr visits >/dev/null && found=$(psql "$DATABASE_URL" -Atc "select name from versions where name = '$(cat /version)' limit 1")
        [ -n "$found" ] || echo 'Status: 500'
        printf 'Content-Type: text/plain\n\n%s\n' "$found"
        """;

    private const string Curl = "curl -fsS --max-time 30";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_project_runs_unchanged_on_a_growing_flock_and_is_updated_under_load()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(3);
        var shell = new OperatorShell(flock, flock.Nodes[0], flock.Flock.Lab.Directory.FullName);
        flock.Nodes[0].Start();
        await PushImagesAsync(flock, shell);
        flock.Write("compose.yaml", Project);
        flock.Write("nginx.conf", Nginx);
        flock.Write(".env", "DB_PASSWORD=pear\n");
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);

        Assert.Contains("+ env DATABASE_URL", await shell.RunAsync("crux plan compose.yaml"));
        await shell.RunAsync("crux apply compose.yaml --wait");
        await RunAsComposeWouldAsync(shell);

        Assert.Contains("is unchanged", await shell.RunAsync("crux apply compose.yaml"));
        Assert.Contains("Nothing would change", await shell.RunAsync("crux plan compose.yaml"));
        Assert.DoesNotContain("pear", await shell.RunAsync("crux lists shop; crux manifest get shop-web"));
        Assert.Contains(
            "~ secret DATABASE_URL changed",
            await shell.RunAsync("DB_PASSWORD=plum crux plan compose.yaml")
        );
        Assert.Contains(
            "shop-cache.0.results",
            await shell.RunAsync(
                "sed s/owner:.cache/owner:\\ worker/ compose.yaml >other.yaml; crux apply other.yaml",
                1
            )
        );
        await AddAndRemoveServiceAsync(flock, shell);

        flock.Nodes[1].Start();
        flock.Nodes[2].Start();
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        await shell.UntilAsync("sed 's/== node1/== node3/' compose.yaml >other.yaml && crux plan other.yaml");
        await UpdateUnderLoadAsync(flock, shell);
        await shell.RunAsync("crux delete compose.yaml --wait");
        await BuildAsync(flock, shell);
    }

    private static async Task AddAndRemoveServiceAsync(RunningFlock flock, OperatorShell shell)
    {
        const string Pids = "crux ps --json | grep -oP '\"pid\": ?\\K[1-9][0-9]*'",
            LookUp = "crux exec shop-cache -- busybox timeout 3 nslookup -type=a added | grep -oP '10\\.2\\S+'";
        const string Ping = "crux exec shop-cache -- redis-cli -h added ping";
        var pids = await LinesAsync(Pids);
        var added =
            $"services:\n  added: {{image: '{Registry}/shop:1', command: redis-server --protected-mode no --dir /seed, tmpfs: /seed}}";
        flock.Write("more.yaml", Project.Replace("services:", added, StringComparison.Ordinal));

        var plan = await shell.RunAsync("crux plan more.yaml");
        Assert.Contains("Its names change without a restart.", plan);
        Assert.Contains("0 to replace", plan);
        await shell.RunAsync("crux apply more.yaml --wait");
        Assert.EndsWith("PONG\n", await shell.UntilAsync(Ping));
        await shell.UntilAsync("crux exec shop-db -- psql -h added -p 1 2>&1 | grep -F '(10.2'");

        var launcher = Assert.Single(flock.Pids(Programs.LauncherOf(Programs.Fulcrum), flock.Nodes[0]));
        flock.Nodes[0].Process.Signal(LabSignal.Kill);
        await flock.Nodes[0].Process.WaitForExitAsync(RunningFlock.Limit, Cancel);
        await shell.RunAsync($"kill -KILL {launcher}");
        flock.Nodes[0].Start();
        Assert.EndsWith("PONG\n", await shell.UntilAsync(Ping));

        var address = (await shell.RunAsync(LookUp)).Trim();
        await shell.UntilAsync("crux apply compose.yaml --remove-orphans --wait");
        await shell.UntilAsync($"! {LookUp}");
        Assert.EndsWith("PONG\n", await shell.RunAsync("crux exec shop-cache -- redis-cli ping"));
        await shell.RunAsync($"crux exec shop-cache -- redis-cli -h {address} ping", expected: 1);
        Assert.NotEmpty(pids);
        Assert.Subset(await LinesAsync(Pids), pids);

        async Task<HashSet<string>> LinesAsync(string command) =>
            [.. (await shell.RunAsync(command)).Split('\n', StringSplitOptions.RemoveEmptyEntries)];
    }

    // The stub stands in for podman, and saves an image that exists already.
    private static async Task BuildAsync(RunningFlock flock, OperatorShell shell)
    {
        flock.Write("built.yaml", "name: built\nservices: {app: {build: {context: ., target: prod}}}");
        flock.Write(
            "podman",
            "#!/bin/sh\necho \"stub $*\"\n[ $1 = build ] || skopeo copy -q oci:$LAB/shop-1 docker-archive:$3\n"
        );

        Assert.Contains(
            "--tag=localhost/built-app --target=prod",
            await shell.RunAsync("PATH=$LAB:$PATH; crux apply built.yaml --wait")
        );
        Assert.Equal("1\n", await shell.RunAsync("crux exec built-app -- busybox cat /version"));
    }

    private static async Task PushImagesAsync(RunningFlock flock, OperatorShell shell)
    {
        var lab = flock.Flock.Lab.Directory;
        LabRegistry.Start(flock, shell);
        DebianImages.Nginx(lab.In("nginx-1"));
        DebianImages.Postgres(lab.In("postgres-1"));
        DebianImages.Application(
            lab.In("shop-1"),
            "version = 1",
            $"www/cgi-bin/visit = {Visit}",
            "seed/hello = from the image"
        );
        DebianImages.Application(lab.In("shop-2"), "version = 2", $"www/cgi-bin/visit = {Visit}");
        foreach (var image in new[] { "nginx-1", "postgres-1", "shop-1", "shop-2" })
            await LabRegistry.PushAsync(shell, image, image.Replace('-', ':'));
    }

    private static async Task RunAsComposeWouldAsync(OperatorShell shell)
    {
        Assert.EndsWith("1\n", await shell.UntilAsync($"{Curl} 10.77.0.1:8080"));
        Assert.Equal("local\n", await shell.RunAsync($"{Curl} 127.0.0.1:9001"));
        await shell.RunAsync($"{Curl} 10.77.0.1:9001", expected: 7);

        // The worker has a network of its own, which has the cache and nothing else, and it shares a volume with the cache.
        await shell.UntilAsync("crux exec shop-cache -- busybox grep PONG /results/pong");
        await shell.RunAsync("crux exec shop-worker -- busybox grep -w db /etc/hosts", expected: 1);
        Assert.Contains(
            "refused",
            await shell.RunAsync("crux exec shop-worker -- redis-cli -h 127.0.0.1 ping", expected: 1)
        );
        Assert.Contains(
            "refused",
            await shell.RunAsync("crux exec shop-worker -- redis-cli -h 10.77.0.1 -p 8080 ping", expected: 1)
        );
        Assert.Equal("from the image\n", await shell.RunAsync("crux exec shop-worker -- busybox cat /seed/hello"));
        Assert.Equal(
            $"from the image\n{Nginx}",
            await shell.RunAsync("crux exec shop-cache -- busybox cat /seed/hello /seed/inside.conf")
        );
    }

    private static async Task UpdateUnderLoadAsync(RunningFlock flock, OperatorShell shell)
    {
        var load = shell.Start(
            $"until [ -e enough ]; do {Curl} 10.77.0.1:8080 || echo failed; done; {Curl} 10.77.0.1:8080"
        );
        await Eventually.HoldsAsync(RunningFlock.Limit, () => load.Out.Length > 0 ? null : load.Story, Cancel);
        await shell.RunAsync(
            "crux rebalance --wait; echo VERSION=2 >>.env; crux apply compose.yaml --wait; touch enough"
        );
        await load.WaitForExitAsync(RunningFlock.Limit, Cancel);

        var answers = load.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (answers.Contains("failed"))
            Assert.Fail($"A request failed.\n{await shell.RunAsync("crux logs shop-proxy")}\n{shell.NodeLogs}");
        Assert.Equal(["1", "2"], answers.Distinct());
        Assert.Equal("2", answers[^1]);
        Assert.True(
            (await flock.PsAsync("shop-web")).DistinctBy(instance => instance.Node).Count() > 1,
            "The instances did not spread."
        );
    }
}
