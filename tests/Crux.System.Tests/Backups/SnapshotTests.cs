using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Backups;

public sealed class SnapshotTests
{
    // It counts in two files, one of them through a mapping whose writes change no time. It also swaps a folder for a link.
    private const string Ledger = """
        import itertools, mmap, os, sys, time
        os.chdir(sys.argv[1])
        if not os.path.exists('mapped'):
            open('mapped', 'wb').write(b' ' * 12)
            os.mkdir('real'); os.symlink(sys.argv[2], 'other'); os.symlink(sys.argv[2] + '/secret', 'link')
        mapped = mmap.mmap(os.open('mapped', os.O_RDWR), 12)
        plain = os.open('plain', os.O_RDWR | os.O_CREAT, 0o600)
        for count in itertools.count():
            mapped[:] = b'%012d' % count
            os.pwrite(plain, b'%012d' % count, 0)
            os.rename('real', 'swap'); os.rename('other', 'real'); os.rename('swap', 'other')
            time.sleep(0.01)
        """;

    private const string List = """
        run ledger1 where name == "node2" {
          exec "/usr/bin/python3" "ledger.py" "${volume.data}" "OUTSIDE"
          file "ledger.py" from "ledger.py"
          file "hook.sh" from "hook.sh"
          volume data
          snapshot every "@yearly" keep 2
          before snapshot "/bin/sh" "hook.sh" within 3s
        }
        """;

    private const string Hook = """
        cd "${volume.data}"
        if [ -e fail ]; then echo the dump failed >&2; exit 3; fi
        if [ -e hang ]; then exec sleep 7420; fi
        echo dumped >dump
        """;

    // Each pass opens a new file that it has a lease on, and waits for it. So it can kill a process in the middle of the freeze.
    private const string Killer = """
        import fcntl, itertools, os, signal, sys
        folder, instance, victim = sys.argv[1:]
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGIO])
        held = None
        for number in itertools.count():
            file = os.open(f'{folder}/lease-{os.getpid()}-{number}', os.O_CREAT | os.O_RDONLY, 0o644)
            fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_WRLCK)
            if held is None: print('ready', flush=True)
            else: os.close(held)
            held = file
            while fcntl.fcntl(file, fcntl.F_GETLEASE) == fcntl.F_WRLCK: signal.sigwait([signal.SIGIO])
            if 'State:\tT' in open(f'/proc/{instance}/status').read(): break
        os.kill(int(victim), signal.SIGKILL)
        """;

    // restic holds its lock for as long as it waits for input.
    private const string LeaveLock = """
        export RESTIC_PASSWORD=$(crux backup password) RESTIC_REPOSITORY=bucket
        mkfifo input; restic --no-cache backup --stdin <>input & holder=$!
        until [ -n "$(ls bucket/locks)" ]; do sleep 0.1; done
        id=$(crux backup ls | awk '$2 == "ledger1.0" { print $1; exit }')
        if crux backup rm $id; then exit 9; fi
        kill -KILL $holder; wait $holder || true
        crux backup rm $id
        """;

    private const string Data = "node2.state/launcher/volumes/ledger1.0/data";
    private const string Take = "crux volume snapshot ledger1.0";

    [Fact]
    public async Task Snapshots_are_consistent_confined_and_never_replace_data_unasked()
    {
        await using var site = await BackedUpFlock.CreateAsync();
        await StartAsync(site);
        Assert.Contains(
            "can't read /volumes/data/odd",
            await site.RunAsync($"touch {Data}/odd; chmod 0 {Data}/odd; {Take}", expected: 5)
        );
        Assert.Empty(await ListAsync(site));
        await site.RunAsync(
            $"cd {Data}; echo x >odd; chown $(($(stat -c %u .) + 70)):$(stat -c %u .) odd; chmod 4750 odd; touch -d @5000 odd"
        );
        Assert.DoesNotContain(
            "no staging copy",
            await site.RunAsync($"{Take}; crux volume restore ledger1.0.data --as trial1.0 --to node3")
        );
        var trial = (
            await site.RunAsync(
                """
                cd node3.state/launcher/volumes/trial1.0/data
                echo $(cat mapped) $(cat plain) $(cat dump) $(($(stat -c %u odd) - $(stat -c %u .))) $(stat -c '%a %Y' odd) $(find . -name secret | wc -l)
                test -L link
                """
            )
        ).Trim().Split(' ');
        Assert.InRange(long.Parse(trial[0], null) - long.Parse(trial[1], null), 0, 1);
        Assert.Equal(["dumped", "70", "4750", "5000", "0"], trial[2..]);

        const string Again = "crux volume restore ledger1.0 --as trial1.0";
        await site.RunAsync("echo mine >node3.state/launcher/volumes/trial1.0/data/dump");
        Assert.Contains("Add --overwrite", await site.RunAsync(Again, expected: 5));
        Assert.Contains("Add --overwrite", await site.RunAsync($"{Again} --to node1 --lost", expected: 5));
        Assert.Contains("Stop it first", await site.RunAsync("crux volume restore ledger1.0 --overwrite", expected: 5));
        Assert.Contains(
            "Stop it first",
            await site.RunAsync("crux volume restore ledger1.0 --overwrite --to node1", expected: 5)
        );
        await site.RunAsync(
            $"grep mine node3.state/*/volumes/trial1.0/data/dump; {Again} --overwrite; grep dumped node3.state/*/volumes/trial1.0/data/dump"
        );

        // A new schedule restarts nothing, and takes snapshots by itself.
        var pid = PidOf(site);
        var first = (await ListAsync(site))[0];
        await site.RunAsync("sed -i 's/@yearly/*\\/10 * * * * */' ledger.khan; crux apply ledger.khan --wait");
        await site.UntilAsync(
            "crux volume snapshots ledger1.0 | awk '/schedule$/ { print $1; exit }' | grep . >oldest"
        );
        await site.UntilAsync("crux volume snapshots ledger1.0 >listed && ! grep -qf oldest listed");
        await site.RunAsync(
            "sed -i 's/every \".*\" keep/every \"@yearly\" keep/' ledger.khan; crux apply ledger.khan --wait"
        );
        await WhenTidyAsync(site, count: 3);
        Assert.Contains(first, await ListAsync(site));
        Assert.Equal(pid, PidOf(site));
        Assert.Matches("(?s)already locked.*Deleted the snapshot", await site.RunAsync(LeaveLock));
        await UseSmallDiskAsync(site);
        await UseHordeAsync(site);

        await site.RunAsync("crux backup verify");
        await site.RunAsync(
            "pack=$(find bucket/data -type f | head -1); chmod u+w $pack; printf damaged | dd of=$pack conv=notrunc"
        );
        await site.RunAsync("crux backup verify", expected: 5);
        Assert.Contains("The last verification of the backups failed", await site.RunAsync("crux status || true"));
    }

    [Fact]
    public async Task After_a_failed_snapshot_the_instance_runs_the_operator_is_told_and_nothing_is_pruned()
    {
        Assert.SkipWhen(BackedUpFlock.Minio is null, "It needs MinIO.");
        await using var site = await BackedUpFlock.CreateAsync(BackedUpFlock.Minio);
        await StartAsync(site, "mkdir bucket; mount -t tmpfs -o size=128m bucket bucket");
        await site.RunAsync($"{Take}; {Take}; {Take}");
        await WhenTidyAsync(site, count: 3);
        var (kept, pid) = (await ListAsync(site), PidOf(site));
        var wrong = await site.RunAsync(
            $"AWS_SECRET_ACCESS_KEY=another-secret crux backup target set {site.Url}",
            expected: 5
        );
        Assert.Contains("signature", wrong);

        await FailAsync($"touch {Data}/fail", "exited with 3: the dump failed");
        await FailAsync($"mv {Data}/fail {Data}/hang", "did not end within 3 s");
        await site.Flock.WhenRunningAsync("sleep 7420", 0);
        var leader = await site.Flock.Flock.LeaderAsync(site.Flock.Asked, TestContext.Current.CancellationToken);
        await site.Shell(leader)
            .UntilAsync("curl -s 127.0.0.1:9464/metrics | grep 'crux_backup_behind.*ledger1.0.* 1'");
        await site.StopBucketAsync();
        await FailAsync($"rm {Data}/hang", "can't use s3:");
        await site.StartBucketAsync();
        await FailAsync(
            $"head -c 150M /dev/urandom >{Data}/large; chown --reference {Data} {Data}/large",
            "can't use s3:"
        );
        await site.RunAsync($"rm {Data}/large; mount -o remount,size=2g bucket");

        var node = site.Flock.Nodes[1];
        await KillWhileFrozenAsync(site, pid, Assert.Single(site.Flock.Pids(Programs.LauncherOf(node.Program), node)));
        await site.Shell(node).UntilAsync("crux exec ledger1.0 -- true");
        await KillWhileFrozenAsync(site, pid, node.Process.Pid);
        RunningFlock.Start(node);
        await site.UntilAsync("crux exec ledger1.0 -- true");
        Assert.Equal(kept, await ListAsync(site));
        await site.UntilAsync(Take);
        Assert.DoesNotContain("backup of ledger1.0", await site.RunAsync("crux status || true"));
        Assert.Equal(pid, PidOf(site));
        // No staging copy is left, and no lock keeps a snapshot from being deleted.
        await site.UntilAsync("test -z \"$(ls node2.state/launcher/volumes/.incoming)\"");
        await site.RunAsync($"crux backup rm {kept[0]}");
        await WhenTidyAsync(site, count: 3);

        async Task FailAsync(string cause, string reason)
        {
            Assert.Contains(reason, await site.RunAsync($"{cause}; {Take}", expected: 5));
            Assert.Matches($"The backup of ledger1.0 failed.*{reason}", await site.RunAsync("crux status || true"));
            await WhenCountingAsync(site);
        }
    }

    private static async Task StartAsync(BackedUpFlock site, string prepare = "true")
    {
        await site.StartAndSealAsync();
        await site.RunAsync(prepare);
        await site.SetTargetAsync();
        // It names a secret, so a private mode would keep it out of the list.
        File.SetUnixFileMode(
            site.Flock.Write("ledger.py", Ledger),
            UnixFileMode.UserRead | UnixFileMode.OtherRead | UnixFileMode.GroupRead
        );
        site.Flock.Write("hook.sh", Hook);
        site.Flock.Write("ledger.khan", List.Replace("OUTSIDE", site.Flock.Flock.Lab.Directory.In("outside")));
        await site.RunAsync("mkdir outside; echo secret >outside/secret; crux apply ledger.khan --wait");
    }

    private static async Task KillWhileFrozenAsync(BackedUpFlock site, int instance, int victim)
    {
        var cancel = TestContext.Current.CancellationToken;
        var killer = site.Shell()
            .Start($"exec python3 {site.Flock.Write("killer.py", Killer)} {Data} {instance} {victim}");
        await Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => killer.Out.Contains("ready") ? null : killer.Story,
            cancel
        );
        await site.RunAsync($"! {Take}");
        Assert.Equal(0, await killer.WaitForExitAsync(RunningFlock.Limit, cancel));
        await WhenCountingAsync(site);
    }

    private static async Task UseSmallDiskAsync(BackedUpFlock site)
    {
        const string Volumes = "node1.state/launcher/volumes";
        site.Flock.Write(
            "tight.khan",
            "run tight1 where name == \"node1\" {\n exec \"/bin/sleep\" \"7422\"\n volume data\n}"
        );
        await site.RunAsync(
            $"mkdir -p {Volumes}; mount -t tmpfs -o size=20m,mode=711 small {Volumes}; crux apply tight.khan --wait"
        );
        await site.RunAsync($"head -c 12M /dev/urandom >{Volumes}/tight1.0/data/rows");
        const string Note = "could make no staging copy of tight1.0.*Its disk has .* free";
        Assert.Matches(Note, await site.RunAsync("crux volume snapshot tight1.0"));
        Assert.Matches($"(?s)tight1.0 +ok.*{Note}", await site.RunAsync("crux backup status || true"));
        await site.RunAsync("crux volume restore tight1.0 --as loose1.0 --to node3");
        await site.RunAsync($"cmp node3.state/launcher/volumes/loose1.0/data/rows {Volumes}/tight1.0/data/rows");
    }

    private static async Task UseHordeAsync(BackedUpFlock site)
    {
        site.Flock.Write("own.khan", "run own1 {\n exec \"/bin/sleep\" \"7421\"\n volume data\n}");
        await site.RunAsync(
            "crux horde create shop --nodes all; crux horde operator add dan --role deploy --horde shop"
        );
        var asked = site.Flock.Asked;
        var id = Convert.ToHexStringLower(
            (await asked.InsistAsync(node => node.StatusAsync(), TestContext.Current.CancellationToken))
                .Node
                .NodeId
                .Span
        );
        var dan = $"export CRUX__HORDE=shop CRUX__OPERATOR_KEY=dan.operator CRUX__HOST={asked.Host.Address}\n";
        await site.UntilAsync($"({dan}crux apply own.khan --wait --node-id {id})");
        await site.UntilAsync($"({dan}crux volume snapshot own1.0)");
        var seen = await site.RunAsync(
            $"{dan}crux volume restore own1.0 --as copy1.0 --to node3; crux volume snapshots; crux backup status || true"
        );
        Assert.Matches("(?s)Restored .* as copy1.0.*own1.0", seen);
        Assert.DoesNotMatch("ledger1|trial1|site|bucket", seen);
        await site.RunAsync($"{dan}crux volume restore ledger1.0 --as stolen1.0 --to node3", expected: 1);
        await site.RunAsync($"{dan}crux volume snapshot ledger1.0", expected: 5);
        await site.RunAsync($"{dan}crux backup target rm", expected: 5);
    }

    private static Task<string> WhenCountingAsync(BackedUpFlock site) =>
        site.Shell().UntilAsync($"(before=$(cat {Data}/plain); sleep 0.1; test $before != $(cat {Data}/plain))");

    private static Task WhenTidyAsync(BackedUpFlock site, int count) =>
        site.UntilAsync(
            $"""crux backup status --json | grep -q '"ledger1.0","state":"ok","running":false,"snapshots":{count},'"""
        );

    private static int PidOf(BackedUpFlock site) => Assert.Single(site.Flock.Pids("/usr/bin/python3 ledger.py"));

    private static async Task<List<string>> ListAsync(BackedUpFlock site) =>
        [
            .. (await site.Flock.JsonAsync("volume", "snapshots", "ledger1.0"))
                .GetProperty("snapshots")
                .EnumerateArray()
                .Select(it => $"{it.GetProperty("id")}"),
        ];
}
