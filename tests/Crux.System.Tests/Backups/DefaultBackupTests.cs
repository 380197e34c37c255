using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Backups;

/// <summary>A Compose file that says nothing about backups, with real PostgreSQL, restic and, if there is one, MinIO.</summary>
public sealed class DefaultBackupTests
{
    private const string Registry = "127.0.0.1:5000";

    private const string Project = $$"""
        name: shop
        x-database: &database
          image: {{Registry}}/postgres:1
          environment: {DATA: /var/lib/postgresql/data}
          healthcheck: {test: [CMD, psql, -h, 127.0.0.1, -U, postgres, -c, select 1], interval: 1s}
          x-crux: [where name == "NODE"]
        services:
          named:
            <<: *database
            volumes: [rows:/var/lib/postgresql/data, LAB/films:/films]
          bound:
            <<: *database
            volumes: [./pgdata:/var/lib/postgresql/data]
        volumes:
          rows:
        """;

    private const string Sql = """
        sql() { for db in named bound; do crux exec shop-$db -- psql -h 127.0.0.1 -U postgres -qAtc "$1"; done; }

        """;

    private const string AddOddEntries = """
        for folder in pgdata node?.state/launcher/volumes/shop-named.0/rows; do (
          cd $folder; ln -s "$(printf 'caf\351')" link; chown -h --reference . link
        ); done
        cd pgdata; python3 -c 'import os
        for name in ["deep"] + ["d" * 200] * 22: os.mkdir(name); os.chdir(name)'
        """;

    // As on Fedora and Arch, the bundle of authorities is a link out of its folder.
    private const string TrustBucket = """
        mount -t tmpfs -o mode=755 certificates /etc/ssl/certs; ln -s $LAB/certs/public.crt /etc/ssl/certs/ca-certificates.crt
        """;

    // Each pass opens a new file that this has a lease on, and waits for it. The frozen pass waits until the database runs again.
    private const string Staller = """
        import fcntl, glob, itertools, os, signal, time
        def is_database(process):
            try: return os.path.samefile(f'{process}/cwd', 'pgdata/db')
            except OSError: return False
        database = min(filter(is_database, glob.glob('/proc/[0-9]*')), key=lambda process: int(process[6:]))
        def is_frozen(): return 'State:\tT' in open(f'{database}/status').read()
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
        held = None
        for number in itertools.count():
            file = os.open(f'pgdata/lease-{number}', os.O_CREAT | os.O_RDONLY, 0o644)
            fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            if held is None: open('ready', 'w')
            else: os.close(held)
            held = file
            while fcntl.fcntl(file, fcntl.F_GETLEASE) == fcntl.F_WRLCK: signal.sigwait([signal.SIGIO])
            if is_frozen(): break
        while is_frozen(): time.sleep(0.05)
        """;

    // A restore first opens the mounted file when it exchanges the data.
    private const string Killer = """
        import fcntl, os, signal, sys
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
        fcntl.fcntl(os.open('app.db', os.O_RDONLY), fcntl.F_SETLEASE, fcntl.F_RDLCK)
        open('ready', 'w')
        signal.sigwait([signal.SIGIO])
        os.kill(int(sys.argv[1]), signal.SIGKILL)
        """;

    private const string SetTarget = $"""
        AWS_ACCESS_KEY_ID=backup AWS_SECRET_ACCESS_KEY={BackedUpFlock.SecretKey} crux backup target set $(cat target)
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Databases_in_a_named_volume_and_in_a_folder_of_the_project_are_saved_through_the_leader_and_come_back()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(2);
        var shell = await StartAsync(flock);
        await shell.RunAsync($"crux apply compose.yaml --wait\n{Sql}sql 'create table guests as select 7 as n'");
        Assert.Matches(
            "The data of shop-\\w+.0, shop-\\w+.0 has no backup",
            Unwrap(await shell.RunAsync("crux doctor || true"))
        );

        await shell.RunAsync(SetTarget);
        await shell.RunAsync(AddOddEntries);
        var taken = Unwrap(await shell.RunAsync("crux backup now", expected: 1));
        Assert.Matches(@"The path mount-pgdata-\w+/deep/d+\.\.\.d+ has over", taken);
        Assert.Matches(
            @"(?s)shop-named\.0 +rows.*shop-bound\.0 \(lacks files\) +mount-pgdata.*site.*Unprotected: /\S+/films",
            taken
        );
        Assert.Matches(@"shop-named /\S+/films +unprotected", await shell.RunAsync("crux backup status", expected: 1));

        shell.Start($"exec python3 {flock.Write("staller.py", Staller)}");
        await shell.UntilAsync("test -e ready");
        await shell.RunAsync("crux volume snapshot shop-bound.0", expected: 5);
        Assert.Matches(
            @"(?s)\b5\s+s,.*x-crux:\s+\[snapshot\s+freeze\s+1m\]",
            await shell.RunAsync("crux status || true")
        );

        await shell.RunAsync($"{Sql}sql 'drop table guests'; echo damage >pgdata/stray");
        Assert.Contains(
            "Stop it first",
            Unwrap(await shell.RunAsync("crux volume restore shop-bound.0 --overwrite", expected: 5))
        );
        await shell.RunAsync("crux delete compose.yaml --wait");
        Assert.Matches(
            "pgdata. Add --overwrite",
            Unwrap(await shell.RunAsync("crux volume restore shop-bound.0", expected: 5))
        );
        await shell.RunAsync("crux volume restore shop-named.0 --overwrite");
        await shell.RunAsync("crux volume restore shop-named.0 --as drill1.0; crux volume rm drill1.0.rows");
        Assert.DoesNotContain("drill1", await shell.RunAsync("crux volume ls"));
        Assert.Contains(
            "lacks 1 of the entries",
            await shell.RunAsync("crux volume restore shop-bound.0 --overwrite", expected: 1)
        );
        await shell.RunAsync("crux apply compose.yaml --wait");

        Assert.Equal("7\n7\n", await shell.RunAsync($"{Sql}sql 'select n from guests'"));
        Assert.Equal(
            "70:71 db deep link password\n",
            await shell.RunAsync("echo $(stat -c %u:%g pgdata) $(ls -A pgdata)")
        );
        Assert.Equal(
            " 63 61 66 e9 63 61 66 e9\n",
            await shell.RunAsync(
                "readlink -z pgdata/link node?.state/launcher/volumes/*/rows/link | tr -d '\\0' | od -An -tx1"
            )
        );
        await shell.RunAsync("rm -r pgdata/deep");
    }

    [Fact]
    public async Task A_node_that_dies_while_it_exchanges_a_volume_a_folder_and_a_file_finishes_before_the_instance_starts()
    {
        const string Psql = "crux exec shop-named -- psql -h 127.0.0.1 -U postgres -qAtc";
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(2);
        var shell = await StartAsync(flock);
        var home = flock.Nodes.Single(node => node != flock.Asked);
        await shell.RunAsync(
            $"""
            mkdir uploads; echo good | tee app.db >uploads/picture
            sed -i 's|/[^ ]*/films:/films|./app.db:/app.db, ./uploads:/uploads|' compose.yaml
            crux apply compose.yaml --wait
            {Psql} 'create table guests as select 7 as n'
            {SetTarget}
            crux backup now
            {Psql} 'drop table guests'; echo damaged | tee app.db uploads/picture >uploads/stray
            crux scale shop-named 0 --wait
            """
        );

        var killer = shell.Start($"exec python3 {flock.Write("killer.py", Killer)} {home.Process.Pid}");
        await shell.UntilAsync("test -e ready");
        await shell.RunAsync("if crux volume restore shop-named.0 --overwrite; then exit 9; fi");
        Assert.Equal(0, await killer.WaitForExitAsync(RunningFlock.Limit, Cancel));
        await shell.RunAsync("ls node?.state/launcher/volumes/.incoming/shop-named.0@*/.committed-v1");
        home.Start("--consent", flock.Flock.Lab.Directory.In("consent"));
        await shell.UntilAsync("crux scale shop-named 1 --wait");

        Assert.Equal("7\n", await shell.RunAsync($"{Psql} 'select n from guests'"));
        Assert.Equal("picture\ngood\ngood\n", await shell.RunAsync("ls -A uploads; cat uploads/picture app.db"));
    }

    [Fact]
    public async Task A_folder_of_the_project_comes_back_with_the_site_once_the_new_node_has_its_path()
    {
        const string Started = $"{Sql}sql 'select pg_postmaster_start_time()'";
        const string Restore = "crux backup restore $LAB/plain --yes";
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(2);
        var shell = await StartAsync(flock);
        await shell.RunAsync(
            $$"""
            sed 's|./pgdata:\([^]]*\)|{type: bind, source: ./pgdata, target: \1, x-crux: no-snapshot}|' compose.yaml >first.yaml
            mv compose.yaml second.yaml; mv first.yaml compose.yaml; crux apply compose.yaml --wait
            {{Sql}}sql 'create table guests as select 7 as n'
            mkdir plain; crux backup target set $LAB/plain
            """
        );
        var started = await shell.RunAsync(Started);
        Assert.DoesNotContain("pgdata", await shell.RunAsync("crux backup now"));
        Assert.Contains(
            "mount-pgdata",
            await shell.RunAsync(
                "mv second.yaml compose.yaml; crux apply compose.yaml --wait >/dev/null; crux backup now"
            )
        );
        Assert.Equal(started, await shell.RunAsync(Started));

        await flock.PowerOffAsync([.. flock.Nodes]);
        await shell.UntilAsync("rm -rf node?.state pgdata");
        foreach (var node in flock.Nodes)
            node.Start("--consent", flock.Flock.Lab.Directory.In("consent"));
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        await flock.CruxAsync("flock", "seal", "--expect", "2");
        Assert.Matches(
            @"(?s)shop-bound.0 is not restored, and waits.*/pgdata",
            Unwrap(await shell.RunAsync(Restore, expected: 1))
        );
        Assert.Contains("The site is restored.", await shell.RunAsync($"mkdir pgdata; {Restore}"));

        await shell.UntilAsync($"{Sql}test \"$(echo $(sql 'select n from guests'))\" = '7 7'");
    }

    private static string Unwrap(string text) => text.Replace("\n  ", " ").Replace("\n      ", " ");

    // Returns a shell on the leader. The databases run on the other node, which can't reach the target itself.
    private static async Task<OperatorShell> StartAsync(RunningFlock flock)
    {
        var lab = flock.Flock.Lab.Directory;
        var consent = flock.Write("consent", $"mount \"{lab.FullName}\"\n");
        OperatorShell On(FulcrumHost node) => new(flock, node, lab.FullName);
        await On(flock.Asked)
            .RunAsync(
                """
                mkdir certs bucket films pgdata; touch pgdata/password; chown -R 70:71 pgdata
                openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bucket -addext subjectAltName=IP:127.0.0.1 \
                  -keyout certs/private.key -out certs/public.crt
                """
            );
        foreach (var node in flock.Nodes)
        {
            await On(node).RunAsync(TrustBucket);
            node.Variables = new() { ["SSL_CERT_FILE"] = "/etc/ssl/certs/ca-certificates.crt" };
            node.Start("--consent", consent);
        }
        DebianImages.Postgres(lab.In("postgres-1"));
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        await flock.CruxAsync("flock", "seal", "--expect", "2");

        var leader = flock.Asked = await flock.Flock.LeaderAsync(flock.Asked, Cancel);
        var shell = On(leader);
        flock.Write(
            "compose.yaml",
            Project.Replace("NODE", flock.Nodes.Single(node => node != leader).Name).Replace("LAB", lab.FullName)
        );
        flock.Write(
            "registry.yml",
            $"version: 0.1\nstorage: {{filesystem: {{rootdirectory: {lab.In("registry")}}}}}\nhttp: {{addr: '{Registry}'}}\n"
        );
        shell.Start("exec docker-registry serve registry.yml");
        await StartTargetAsync(shell);
        await shell.UntilAsync($"skopeo copy -q --dest-tls-verify=false oci:postgres-1 docker://{Registry}/postgres:1");
        await flock.UntilAsync(["lists"], _ => true);
        return shell;
    }

    // Writes its URL to the file 'target'.
    private static async Task StartTargetAsync(OperatorShell shell)
    {
        if (BackedUpFlock.Minio is not { } minio)
        {
            await shell.RunAsync("mount -t tmpfs bucket bucket; echo $LAB/bucket >target");
            return;
        }

        shell.Start(
            $"""
            export MINIO_ROOT_USER=backup MINIO_ROOT_PASSWORD={BackedUpFlock.SecretKey} MINIO_SITE_REGION=far-away-1 HOME=$LAB
            export MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CI_CD=on
            exec {minio} server bucket --address 127.0.0.1:9100 --certs-dir certs
            """
        );
        await shell.UntilAsync("curl -sf --cacert certs/public.crt https://127.0.0.1:9100/minio/health/cluster");
        await shell.RunAsync("echo https://127.0.0.1:9100/backups/lab >target");
    }
}
