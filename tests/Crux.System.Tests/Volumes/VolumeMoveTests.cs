using System.Text.Json;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Volumes;

public sealed class VolumeMoveTests
{
    // It swaps folders for links to $1, and rewrites a file behind rsync's back, until it is stopped.
    private const string Unruly = """
        cd "${volume.data}"
        [ -e swapped ] && exec sleep 7401
        trap 'echo last >same; touch -d @5000 same; rm twin; echo apart >twin; touch swapped; exit' TERM
        echo first >single; ln single twin; echo frst >same; touch -d @5000 same
        ln -s "$1" link; ln -s "$1/secret" file-link; ln -s /usr programs
        mkdir real; echo planted >real/planted; ln -s "$1" other
        while :; do mv -T real swap; mv -T other real; mv -T real other; mv -T swap real; sleep 0.02; done
        """;

    [Fact]
    public async Task Folders_that_are_swapped_only_while_rsync_reads_them_arrive_with_their_own_content()
    {
        await using var flock = await StartAsync();
        var shell = new OperatorShell(flock, flock.Asked, flock.Flock.Lab.Directory.FullName);
        flock.Write("idle.khan", "run idle1 where name != \"node3\" {\nexec \"/bin/sleep\" \"inf\"\nvolume data\n}");
        await shell.RunAsync("crux apply idle.khan --wait");
        var source = flock.Nodes.Single(node => Directory.Exists(PathOn(node)));
        var target = flock.Nodes.First(node => node != source);
        await shell.UntilAsync(
            $"crux node safe-to-stop {target.Name}; crux node safe-to-stop {source.Name} --allow-stop"
        );
        Assert.Contains(
            "idle1 would be down",
            await shell.RunAsync($"crux node safe-to-stop {source.Name}", expected: 1)
        );
        await shell.RunAsync(
            $"cd {PathOn(source)}; mkdir a b keep; echo 1 | tee a/f >a/g; echo 2 | tee b/f >b/g; ln a/g keep; "
                + "touch -d @5000 */*; chown -R --reference=. .; sleep 4"
        );
        // The first rsync on the old node waits until the folders are swapped, and its end until they are back.
        flock.Write(
            "rsync",
            """
            #!/bin/sh
            [ ! -e data/seen ] || exec /usr/bin/rsync "$@"
            until [ -e data/seen ]; do sleep 0.1; done
            /usr/bin/rsync "$@"
            until [ -e data/back ]; do sleep 0.1; done

            """
        );
        await new OperatorShell(flock, source, flock.Flock.Lab.Directory.FullName).RunAsync(
            "mount -t tmpfs -o mode=755 programs /usr/local/bin; install rsync /usr/local/bin"
        );
        var swap = $"cd {PathOn(source)}; mv a t; mv b a; mv t b";

        var moving = shell.RunAsync("crux volume move idle1.0.data --wait");
        await shell.UntilAsync("grep -l -a 'bin/rsync.--[s]erver' /proc/[0-9]*/cmdline");
        await shell.RunAsync($"{swap}; touch seen");
        await shell.UntilAsync($"find {target.StateDirectory} -path '*/keep/g' | grep g");
        await shell.RunAsync($"sleep 1; {swap}; touch back");
        await moving;

        Assert.Equal("1\n1\n2\n2\n1", (await shell.RunAsync($"cd {PathOn(target)}; cat a/* b/* keep/*")).Trim());

        static string PathOn(FulcrumHost node) => Path.Combine(node.StateDirectory, "launcher/volumes/idle1.0/data");
    }

    // It makes all its changes when it is stopped, and sets back every time that it can.
    private const string Sly = """
        import mmap, os, signal, subprocess, sys
        os.chdir(sys.argv[1])
        def shell(script): subprocess.run(['sh', '-ec', script], check=True)
        while os.path.exists('stopped'): signal.pause()
        shell('''mkdir -p left/in right/in gone/deep was-folder quiet linked
          for name in same left/in/a right/in/a gone/deep/b was-folder/c was-file mode marked unmarked linked/d single e f; do
            echo $name | md5sum >$name; touch -d @5000 $name
          done
          echo first >mapped; ln linked/d quiet/d; ln e parted; ln -s same link''')
        os.setxattr('unmarked', 'user.colour', b'red')
        mapping = mmap.mmap(os.open('mapped', os.O_RDWR), 0)
        mapping[:5] = b'again'
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
        shell('touch ready')
        signal.sigwait([signal.SIGTERM])
        mapping[:5] = b'third'
        os.removexattr('unmarked', 'user.colour')
        for name in 'marked', 'quiet': os.setxattr(name, 'user.colour', b'blue')
        shell('''echo other | md5sum >same; mv left swap; mv right left; mv swap right; rm -r gone was-folder was-file
          touch was-folder; mkdir -p was-file/empty; chmod 600 mode; mv linked renamed; ln single twin
          rm parted; cp -p f parted; ln -sfn mode link; touch -d @5000 same; touch stopped''')
        """;

    private const string Fill = """
        owner=$(stat -c %u .)
        mkdir -p tree/empty tree/closed; cd tree
        echo a >plain; echo b >closed/inner; ln plain hard; ln -s plain soft; ln -s /nowhere dangling; mkfifo pipe
        echo c >"$(printf 'odd \303\251\nname')"; truncate -s 1G sparse; echo end >>sparse
        echo d >"$(printf 'odd\351')"; ln -s "$(printf 'caf\351')" "$(printf 'link\351')"
        python3 -c 'import os; os.setxattr("plain", "user.colour", b"blue")'
        chown -hR $owner:$owner .; chown $((owner + 70)):$((owner + 71)) plain; chown -h $((owner + 5)) soft
        chmod 4750 plain; chmod 0 closed; chmod 1777 empty; touch -h -d '2001-02-03 04:05:06.789' plain soft empty
        """;

    private const string Describe = """
        owner=$(stat -c %u .); cd tree
        find . -printf '%U %G %p %y %m %n %T@ %l\0' | sort -z -k3 | python3 -c '
        import os, sys
        for line in sys.stdin.buffer.read().split(b"\0")[:-1]:
            user, group, rest = line.split(b" ", 2)
            print(int(user) - int(sys.argv[1]), int(group) - int(sys.argv[1]), rest)
        print(os.getxattr("plain", "user.colour"), os.stat("sparse").st_size, os.stat("sparse").st_blocks < 1000)' $owner
        cat plain closed/inner odd*; tail -c 4 sparse
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_busy_database_an_unruly_instance_and_a_hordes_volume_move_and_lose_nothing()
    {
        await using var flock = await StartAsync();
        await MoveDatabaseAsync(flock);
        await MoveUnrulyAsync(flock);
        await MoveInHordeAsync(flock);
    }

    [Fact]
    public async Task A_move_resumes_or_is_undone_when_a_node_dies_or_a_disk_fills_at_any_step()
    {
        await using var flock = await StartAsync();
        var database = new BusyDatabase(flock);
        await database.StartAsync();
        await flock.Flock.Lab.ShapeAsync(megabits: 80, Cancel);
        foreach (var (phase, hold) in new[] { ("copying", ""), ("cutover", "hold-stop"), ("starting", "hold-start") })
        {
            foreach (var role in new[] { "source", "target", "leader" })
                await KillAsync(flock, database, phase, hold, role);
        }

        var source = await database.CheckAsync();
        var target = flock.Nodes.First(node => node != source);
        var incoming = Path.Combine(target.StateDirectory, "launcher/volumes/.incoming");
        var shell = new OperatorShell(flock, target, "/");
        await shell.RunAsync(
            $"mkdir -p {incoming}; mount -t tmpfs -o size=200m small {incoming}; touch {BusyDatabase.PathOn(source)}/hold-stop"
        );
        await flock.CruxAsync("volume", "move", BusyDatabase.Volume, "--to", target.Name);
        await WhenMoveAsync(flock, "cutover");
        await shell.RunAsync($"cat /dev/zero >{incoming}/filler || true");
        await shell.RunAsync(
            $"cd {BusyDatabase.PathOn(source)}; head -c 9M /dev/urandom >more; chmod 644 more; rm hold-stop"
        );
        Assert.Contains("No space left", (await WhenMoveAsync(flock, "undone")).GetProperty("problem").GetString());
        Assert.Equal(source, await database.CheckAsync());
        await shell.UntilAsync($"test $(ls {incoming} | wc -l) = 1");

        await shell.RunAsync($"cat /dev/zero >>{incoming}/filler || true");
        Assert.Contains(
            "0 MiB free",
            await flock.CruxAsync(1, "volume", "move", BusyDatabase.Volume, "--to", target.Name, "--wait")
        );
    }

    [Fact, Trait("Length", "Long")]
    public async Task The_last_pass_walks_no_tree_and_misses_no_change_that_was_made_after_the_pass_before_it()
    {
        await using var flock = await StartAsync();
        var shell = new OperatorShell(flock, flock.Asked, flock.Flock.Lab.Directory.FullName);
        flock.Write("sly.py.in", Sly);
        flock.Write(
            "sly.khan",
            """
            run sly1 where name != "node3" {
              exec "/usr/bin/python3" "sly.py" "${volume.data}"
              file "sly.py" from "sly.py.in"
              volume data
            }
            """
        );
        await shell.RunAsync("crux apply sly.khan --wait");
        await shell.UntilAsync("find */launcher/volumes/sly1.0/data/ready ! -newerct '4 seconds ago' | grep ready");
        var source = flock.Nodes.Single(node => Directory.Exists(PathOn(node)));
        var target = flock.Nodes.First(node => node != source);
        // Once the instance has stopped, the old node refuses to walk the volume.
        flock.Write(
            "rsync",
            "#!/bin/sh\n[ ! -e data/stopped ] || echo \"$*\" | grep -q files-from || exit 9\nexec /usr/bin/rsync \"$@\"\n"
        );
        await new OperatorShell(flock, source, flock.Flock.Lab.Directory.FullName).RunAsync(
            "mount -t tmpfs -o mode=755 programs /usr/local/bin; install rsync /usr/local/bin"
        );

        await shell.RunAsync("crux volume move sly1.0.data --wait");

        const string All = """
            find . -printf '%p %y %m %n %T@ %l\n' | sort; find . -type f -exec md5sum {} + | sort -k2
            python3 -c 'import os; print([os.listxattr(name) for name in ("marked", "unmarked", "quiet")])'
            """;
        var moved = await shell.RunAsync($"cd {PathOn(target)}; cat mapped; {All}");
        Assert.StartsWith("third", moved);
        Assert.Equal(await shell.RunAsync($"cd {PathOn(source)}; cat mapped; {All}"), moved);

        static string PathOn(FulcrumHost node) => Path.Combine(node.StateDirectory, "launcher/volumes/sly1.0/data");
    }

    // It waits for two minutes. CopyStallTests checks the same in virtual time.
    [Fact, Trait("Length", "Long")]
    public async Task A_move_is_undone_when_rsync_hangs_in_the_last_pass()
    {
        await using var flock = await StartAsync();
        var database = new BusyDatabase(flock);
        await database.StartAsync();
        var source = await database.CheckAsync();
        var target = flock.Nodes.First(node => node != source);
        var shell = new OperatorShell(flock, source, flock.Flock.Lab.Directory.FullName);
        // On this node alone, and only once the instance has stopped.
        flock.Write(
            "rsync",
            "#!/bin/sh\n[ -e data/cluster/postmaster.pid ] || exec sleep 7402\nexec /usr/bin/rsync \"$@\"\n"
        );
        await shell.RunAsync("mount -t tmpfs -o mode=755 programs /usr/local/bin; install rsync /usr/local/bin");
        await flock.CruxAsync("volume", "move", BusyDatabase.Volume, "--to", target.Name);
        await shell.UntilAsync("pgrep -xf 'sleep 7402'");

        var undone = shell.Start("until crux volume ls --json | grep 'no progress'; do sleep 1; done");
        Assert.Equal(0, await undone.WaitForExitAsync(3 * RunningFlock.Limit, Cancel));
        Assert.Equal(source, await database.CheckAsync());
        await shell.UntilAsync("! pgrep -xf 'sleep 7402'");
    }

    private static async Task<RunningFlock> StartAsync()
    {
        Assert.SkipUnless(
            OperatorShell.IsMachinesRoot,
            "PostgreSQL refuses to run as root, so instances need uids of their own."
        );
        var flock = await RunningFlock.CreateAsync(3);
        try
        {
            await flock.StartAndSealAsync();
            await flock.UntilAsync(["lists"], _ => true);
            return flock;
        }
        catch
        {
            await flock.DisposeAsync();
            throw;
        }
    }

    private static async Task MoveDatabaseAsync(RunningFlock flock)
    {
        var database = new BusyDatabase(flock);
        await database.StartAsync();
        var first = await database.CheckAsync();
        var (second, third) = (flock.Nodes.First(node => node != first), flock.Nodes.Last(node => node != first));
        await In(first).RunAsync(Fill);
        var tree = await In(first).RunAsync(Describe);
        Assert.Contains(
            "No connected node is called nowhere",
            await flock.CruxAsync(5, "volume", "move", BusyDatabase.Volume, "--to", "nowhere")
        );

        var moved = await flock.CruxAsync("volume", "move", BusyDatabase.Volume, "--to", second.Name, "--wait");
        Assert.Matches($@"has moved from {first.Name} to {second.Name}, with a gap of \d", moved);
        Assert.Equal(second, await database.CheckAsync());
        Assert.Equal(tree, await In(second).RunAsync(Describe));
        Assert.NotEqual(await In(first).RunAsync("stat -c %u ."), await In(second).RunAsync("stat -c %u ."));
        await flock.WhenServingAsync(2, notOn: first);
        await In(first).UntilAsync($"crux volume ls | grep -E '{second.Name} +in-use +[0-9.]+ MiB'");
        Assert.Matches($"(?s){first.Name} +moved .*on {first.Name} expires at", await flock.CruxAsync("volume", "ls"));

        // Back over its old copy.
        await flock.CruxAsync("node", "drain", third.Name);
        Assert.Contains(
            $"has moved from {second.Name} to {first.Name}",
            await flock.CruxAsync("node", "drain", second.Name, "--move-volumes", "--wait")
        );
        Assert.Equal(first, await database.CheckAsync());
        await In(first)
            .RunAsync(
                $"""
                crux node undrain {second.Name}; crux node undrain {third.Name}
                crux volume rm db1.0.data --node {second.Name}; test ! -e {BusyDatabase.PathOn(second)}
                """
            );

        OperatorShell In(FulcrumHost node) => new(flock, node, BusyDatabase.PathOn(node));
    }

    private static async Task MoveUnrulyAsync(RunningFlock flock)
    {
        var outside = flock.Flock.Lab.Directory.In("outside");
        var shell = new OperatorShell(flock, flock.Asked, flock.Flock.Lab.Directory.FullName);
        flock.Write("unruly.sh.in", Unruly);
        flock.Write(
            "unruly.khan",
            $$"""
            run unruly1 {
              exec "/bin/sh" "unruly.sh" "{{outside}}"
              file "unruly.sh" from "unruly.sh.in"
              volume data
              volume logs
            }
            """
        );
        // Files that have rested for two seconds are the ones that a later pass may skip.
        await shell.RunAsync(
            $"mkdir -m 777 {outside}; echo hidden-word >{outside}/secret; chmod 644 unruly.sh.in; crux apply unruly.khan --wait"
        );
        await shell.UntilAsync("find */launcher/volumes/unruly1.0/data/same ! -newerct '4 seconds ago' | grep same");
        await shell.RunAsync("crux volume move unruly1.0.logs --wait");

        var home = flock.Nodes.Single(HasUnsealed);
        var copy = Path.Combine(home.StateDirectory, "launcher/volumes/unruly1.0/data");
        Assert.Equal(
            $"last\nfirst\napart\n{outside}\n",
            await shell.RunAsync($"cd {copy}; cat same single twin; readlink link")
        );
        Assert.Equal("secret\n", await shell.RunAsync($"ls {outside}; ! grep -r hidden-word {copy}"));

        static bool HasUnsealed(FulcrumHost node) =>
            Path.Combine(node.StateDirectory, "launcher/volumes/unruly1.0") is var folder
            && Directory.Exists(folder)
            && Directory.GetFiles(folder, ".sealed*").Length == 0;
    }

    private static async Task MoveInHordeAsync(RunningFlock flock)
    {
        var shell = new OperatorShell(flock, flock.Asked, flock.Flock.Lab.Directory.FullName);
        flock.Write(
            "own.khan",
            "run own1 where name == \"node1\" or name == \"node2\" {\n exec \"/bin/sleep\" \"7402\"\n volume data\n}"
        );
        await shell.RunAsync(
            "crux horde create shop --nodes all; crux horde operator add dan --role deploy --horde shop"
        );
        var id = Convert.ToHexStringLower(
            (await flock.Asked.InsistAsync(node => node.StatusAsync(), Cancel)).Node.NodeId.Span
        );
        var dan = $"export CRUX__HORDE=shop CRUX__OPERATOR_KEY=dan.operator CRUX__HOST={flock.Asked.Host.Address}\n";
        await shell.UntilAsync($"({dan}crux apply own.khan --wait --node-id {id})");

        var seen = await shell.RunAsync($"{dan}crux volume move own1.0.data --wait; crux volume ls; crux audit");
        Assert.Matches("(?s)own1.0.data has moved.*dan .*volume move own1.0.data", seen);
        // As whole words, because a hexadecimal id may contain "db1".
        Assert.DoesNotMatch(@"\b(db1|unruly1)\b", seen);
        Assert.Contains(
            "node3 can't take it",
            await shell.RunAsync($"{dan}crux volume move own1.0.data --to node3", expected: 5)
        );
        Assert.Contains("There is no volume", await shell.RunAsync($"{dan}crux volume move db1.0.data", expected: 5));
        Assert.Contains(
            "belongs to a horde",
            await shell.RunAsync($"{dan}crux node drain node1 --move-volumes", expected: 5)
        );
    }

    private static async Task KillAsync(
        RunningFlock flock,
        BusyDatabase database,
        string phase,
        string hold,
        string role
    )
    {
        var source = await database.CheckAsync();
        var leader = await flock.Flock.LeaderAsync(flock.Asked, Cancel);
        var target = flock.Nodes.Where(node => node != source).OrderBy(node => node == leader).First();
        var victim = role switch
        {
            "source" => source,
            "target" => target,
            _ => leader,
        };
        flock.Asked = flock.Nodes.First(node => node != victim);
        var shell = new OperatorShell(flock, flock.Asked, "/");
        await shell.RunAsync(hold.Length > 0 ? $"touch {BusyDatabase.PathOn(source)}/{hold}" : "true");
        await flock.CruxAsync("volume", "move", BusyDatabase.Volume, "--to", target.Name);
        await WhenMoveAsync(flock, phase, move => move.GetProperty("copiedBytes").GetInt64() > 1 << 20);

        await flock.PowerOffAsync(victim);
        RunningFlock.Start(victim);
        await flock.WhenJsonAsync(["volume", "ls"], answer =>
        {
            foreach (
                var path in flock.Nodes.Select(node => Path.Combine(BusyDatabase.PathOn(node), hold)).Where(File.Exists)
            )
                File.Delete(path);
            return PhaseOf(MoveIn(answer)) is "done" or "undone";
        });
        var isDone = PhaseOf(MoveIn(await flock.JsonAsync("volume", "ls"))) == "done";
        Assert.True(isDone || phase != "starting");
        Assert.Equal(isDone ? target : source, await database.CheckAsync());
        await flock.WhenServingAsync(2);
        await flock.UntilAsync(["hold"], output => !output.Contains(victim.Name, StringComparison.Ordinal));
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
    }

    private static async Task<JsonElement> WhenMoveAsync(
        RunningFlock flock,
        string phase,
        Func<JsonElement, bool>? holds = null
    ) =>
        MoveIn(
            await flock.WhenJsonAsync(["volume", "ls"], answer =>
                MoveIn(answer) is var move && PhaseOf(move) == phase && holds?.Invoke(move) != false
            )
        );

    private static JsonElement MoveIn(JsonElement answer) =>
        answer
            .GetProperty("volumes")
            .EnumerateArray()
            .Select(volume => volume.TryGetProperty("move", out var move) ? move : default)
            .FirstOrDefault(move => move.ValueKind == JsonValueKind.Object);

    private static string? PhaseOf(JsonElement move) =>
        move.ValueKind == JsonValueKind.Object ? move.GetProperty("phase").GetString() : null;
}
