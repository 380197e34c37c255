using System.Globalization;
using Crux.Contracts.Instances;
using Crux.Picket.Tests.Lab;
using static Crux.Contracts.Instances.ReplicaCommand;
using static Crux.Picket.Tests.Replicas.GuestLauncher;

namespace Crux.Picket.Tests.Replicas;

/// <summary>Two launchers with the real DRBD. The test gives them the commands that their daemons would.</summary>
[Trait("Length", "Long")]
public sealed class ReplicaGuestTests
{
    private const long MiB = 1 << 20;

    // It prints each number once that is on disk.
    private const string Writer = """
        n=$(cat $1/log 2>/dev/null | wc -l)
        while n=$((n + 1)); echo "$n PLAINTEXT" >>$1/log && sync $1/log; do echo $n; sleep 0.2; done
        """;

    // It touches no disk, so only a pause stops it.
    private const string Counter = "n=0; while n=$((n + 1)); do echo $n; sleep 0.1; done";

    private const string Describe = $"""
        cd {Data}; find . -printf '%p %U %G %m %n %T@ %l\n' | sort; find . -type f -exec md5sum {Braces} + | sort
        """;

    private const string Braces = "{}";

    [Fact]
    public async Task A_frozen_primary_goes_on_with_a_permit_or_is_killed_and_no_acknowledged_write_is_lost()
    {
        await using var pair = await GuestPair.StartAsync();
        var (one, two) = (pair.One, pair.Two);
        await pair.CreateAsync(64 * MiB);
        await Assert.ThrowsAsync<InstanceRefusedException>(() =>
            one.StartAsync(Script("early", Writer, isReplicated: false))
        );
        Assert.Equal("", await one.RunTaskAsync(ContentTask.StartEmpty));
        await one.StartAsync(Script("writer", Writer));
        await one.UntilNumberAsync("writer", above: 0);
        var reader = Specs.Script("reader", Counter).With(spec => spec.Instance = "reader1_0");
        reader.NamedVolumes.Add(
            new VolumeSpec
            {
                Name = "data",
                Owner = Owner,
                ReadOnly = true,
            }
        );
        await one.StartAsync(reader);
        // Its mount namespace begins as a copy of the machine's, and gets no later unmount.
        await one.RunAsync("setsid -f unshare --mount --propagation private sleep 3600 >/dev/null 2>&1");

        var wire = await pair.DoAsync(
            "client",
            "timeout",
            "120",
            "tcpdump",
            "-Z",
            "root",
            "-nAc",
            "150",
            "-i",
            "tap1",
            "ip and not host 10.77.0.254"
        );
        Assert.Equal(150, wire.Split('\n').Count(line => line.Contains(".23126: UDP", StringComparison.Ordinal)));
        Assert.DoesNotContain("PLAINTEXT", wire, StringComparison.Ordinal);

        // A reconnection ends the freeze and the fence handler, also under a new launcher.
        await FreezeAsync();
        await pair.DoAsync("kill", "1", "launcher");
        await one.UntilAsync("the next launcher", view => view is { Frozen: true, Open: true });
        await AssertPausedAsync();
        await pair.DoAsync("heal");
        await pair.UntilInSyncAsync();
        await AssertRunningAsync();
        Assert.Equal("", await one.RunAsync("grep -ls 'fence-pee[r]' /proc/[0-9]*/cmdline || true"));

        await FreezeAsync();
        await one.DoAsync(Permit);
        await one.UntilAsync("the end of the freeze", view => view is { Frozen: false, PeerDisk: DiskState.Outdated });
        await AssertRunningAsync();
        await pair.DoAsync("heal");
        await pair.UntilInSyncAsync();
        await one.DoAsync(Revoke);

        await FreezeAsync();
        await two.UntilAsync("the loss", view => view.Link == CopyLink.Connecting);
        Assert.False((await two.CallAsync(new() { Command = Promote }))!.Primary);
        await two.DoAsync(Permit, Promote, Open);
        Assert.False((await one.DoAsync(Kill)).Open);
        await one.DoAsync(Thaw);
        await one.UntilStoppedAsync("writer");
        await one.UntilStoppedAsync("reader");
        await DemoteAsync(one);
        var acknowledged = await one.LastNumberAsync("writer");
        await two.UntilAsync("the content", view => view.Ready);
        var stored = int.Parse(await two.RunAsync($"grep -ac PLAINTEXT {Data}/log"), CultureInfo.InvariantCulture);
        Assert.InRange(acknowledged, 1, stored);
        await two.StartAsync(Script("writer", Writer));
        await two.UntilNumberAsync("writer", above: stored);
        await Assert.ThrowsAsync<InstanceRefusedException>(() =>
            one.StartAsync(Script("late", Writer, isReplicated: false))
        );

        await one.DoAsync(Disconnect, ConnectDiscarding);
        await pair.DoAsync("heal");
        await pair.UntilInSyncAsync();

        // A shutdown demotes, so the peer can take over at once.
        await two.DoAsync(Revoke);
        await two.AskAsync(new() { Shutdown = true });
        await one.UntilAsync("the peer's end", view =>
            view is { PeerPrimary: false, Link: not CopyLink.Connected, Disk: DiskState.UpToDate }
        );

        async Task FreezeAsync()
        {
            await pair.DoAsync("cut", "1", "2");
            await one.UntilAsync("the freeze", view => view.Frozen);
        }

        async Task AssertPausedAsync()
        {
            var before = await one.LastNumberAsync("reader");
            await one.RunAsync("sleep 2");
            Assert.Equal(before, await one.LastNumberAsync("reader"));
        }

        async Task AssertRunningAsync()
        {
            await one.UntilNumberAsync("reader", above: await one.LastNumberAsync("reader"));
            await one.UntilNumberAsync("writer", above: await one.LastNumberAsync("writer"));
        }
    }

    [Fact]
    public async Task A_plain_folder_is_imported_grows_survives_a_power_cut_and_is_exported_unchanged()
    {
        await using var pair = await GuestPair.StartAsync();
        var (one, two) = (pair.One, pair.Two);
        await one.StartAsync(
            Script(
                "plain",
                "cd $1; echo old >same; ln same link; ln -s same soft; echo 1; exec sleep 3600",
                isReplicated: false
            )
        );
        await one.UntilNumberAsync("plain", above: 0);
        await one.RunAsync(
            $"cd {Data}; fallocate -l 20M large; yes | head -c 20M >large; chown --reference=same large"
        );
        await pair.CreateAsync(16 * MiB);
        Assert.StartsWith(
            "This node has other volumes",
            await one.RunTaskAsync(ContentTask.StartEmpty),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "does not fit into 16.0 MiB",
            await one.RunTaskAsync(ContentTask.Import),
            StringComparison.Ordinal
        );

        foreach (var guest in new[] { one, two })
            await guest.CallAsync(new() { Command = Grow, SizeBytes = 64 * MiB });
        await one.RunAsync(
            $"until [ $(df --output=size -m {Folder}/volumes/.copies-v1/{Owner}/mount | tail -n 1) -gt 48 ]; do sleep 0.5; done"
        );
        Assert.Equal("", await one.RunTaskAsync(ContentTask.Import));
        // Size and time stay the same, so rsync alone would skip it.
        await one.RunAsync($"cd {Data}; touch -r same /run/time; echo new >same; touch -r /run/time same");
        await one.StopAsync("plain");
        var files = await one.RunAsync(Describe);
        Assert.Equal("", await one.RunTaskAsync(ContentTask.FinishImport));
        Assert.True((await one.DoAsync(None)).Ready);
        Assert.Equal(files, await one.RunAsync(Describe));
        Assert.Equal($"{Owner}.data", Assert.Single((await one.SnapshotAsync()).Volumes).Id);

        await pair.DoAsync("off", "1", "2");
        await pair.DoAsync("on", "1", "2");
        await Task.WhenAll(one.UntilUpAsync(), two.UntilUpAsync());
        await Assert.ThrowsAsync<InstanceRefusedException>(() =>
            one.StartAsync(Script("early", Counter, isReplicated: false))
        );
        Assert.Equal(DiskState.Consistent, (await two.DoAsync(Attach)).Disk);
        await pair.LinkAsync();
        await one.DoAsync(Attach, Connect);
        await two.DoAsync(Connect);
        await pair.UntilInSyncAsync();
        await two.DoAsync(Promote, Open);
        await two.UntilAsync("the content", view => view.Ready);
        Assert.Equal(files, await two.RunAsync(Describe));

        await Assert.ThrowsAsync<InstanceRefusedException>(() => two.CallAsync(new() { Command = Leave }));
        Assert.Equal("", await two.RunTaskAsync(ContentTask.Export));
        Assert.Equal("", await two.RunTaskAsync(ContentTask.FinishExport));
        await Assert.ThrowsAsync<InstanceRefusedException>(() => two.StartAsync(Script("late", Counter)));
        while (await two.CallAsync(new() { Command = Leave }) is { } view)
            Assert.Contains("still in use", view.Problem, StringComparison.Ordinal);
        Assert.Null(await one.CallAsync(new() { Command = Retire }));
        Assert.Equal(files, await two.RunAsync(Describe));
        await two.StartAsync(Script("plain", "grep -c new $1/same; exec sleep 3600", isReplicated: false));
        await two.UntilNumberAsync("plain", above: 0);
        Assert.Equal("", await one.RunAsync("losetup --all; grep cs: /proc/drbd || true"));
        Assert.InRange(
            (await one.AskAsync(new() { Disk = new() { Prune = true } })).Disk.FreedBytes,
            84 * MiB,
            100 * MiB
        );
    }

    [Fact]
    public async Task A_copy_takes_a_restore_loses_its_last_volume_and_runs_beside_an_instance_with_its_uids()
    {
        await using var pair = await GuestPair.StartAsync();
        var one = pair.One;
        await pair.CreateAsync(32 * MiB);
        Assert.Equal("", await one.RunTaskAsync(ContentTask.StartEmpty));
        await one.StartAsync(Script("first", Writer));
        await one.UntilNumberAsync("first", above: 0);

        await ChangeAsync(VolumeChangeKind.Prepare);
        await one.RunAsync($"cd {Folder}/volumes/.incoming/{Owner}@7/data; seq 500 >log; chown --reference=. log");
        await ChangeAsync(VolumeChangeKind.Complete);
        foreach (var refused in new[] { VolumeChangeKind.Replace, VolumeChangeKind.Activate, VolumeChangeKind.Seal })
            await Assert.ThrowsAsync<InstanceRefusedException>(() => ChangeAsync(refused));
        await one.StopAsync("first");
        await ChangeAsync(VolumeChangeKind.Replace);
        Assert.Empty((await one.SnapshotAsync()).Incoming);

        // Another folder of this node has the same uids, as can happen after a failover.
        await one.RunAsync($"cd {Folder}/volumes; mkdir other1.0; cp {Owner}/.uid-v1 other1.0");
        await one.StartAsync(Specs.Sleeper("other").WithVolume().With(spec => spec.Instance = "other1_0"));
        await one.StartAsync(Script("second", Writer));
        await one.UntilNumberAsync("second", above: 500);
        var users = (await one.SnapshotAsync()).Instances.ToDictionary(view => view.Spec.Id, view => view.State.User);
        Assert.NotEqual(users["other"], users["second"]);
        Assert.Equal($"{users["other"]}", await one.RunAsync($"cat {Data}/../.uid-v1"));

        await one.DoAsync(Close);
        await one.UntilStoppedAsync("second");
        await DemoteAsync(one);
        await one.DoAsync(Promote, Open);
        await one.UntilAsync("the content", view => view.Ready);
        await one.AskAsync(new() { RemoveVolume = $"{Owner}.data" });
        Assert.Equal(".uid-v1", await one.RunAsync($"cd {Folder}/volumes; mountpoint -q {Owner}; ls -A {Owner}"));

        Task ChangeAsync(VolumeChangeKind kind) =>
            one.AskAsync(
                new()
                {
                    VolumeChange = new()
                    {
                        Kind = kind,
                        Owner = Owner,
                        Id = 7,
                        Names = { "data" },
                    },
                }
            );
    }

    [Fact]
    public async Task A_copy_whose_disk_fails_is_replaced_and_a_lone_copy_can_be_forced()
    {
        const string Faults = "cd /sys/module/drbd/parameters; echo 100 >fault_rate";
        await using var pair = await GuestPair.StartAsync();
        var (one, two) = (pair.One, pair.Two);
        await pair.CreateAsync(16 * MiB);
        Assert.Equal("", await one.RunTaskAsync(ContentTask.StartEmpty));
        await one.StartAsync(Script("writer", Writer));

        // 16 selects the writes of data.
        await two.RunAsync($"{Faults}; echo 16 >enable_faults");
        await one.UntilAsync("the peer's failure", view => view is { PeerDisk: DiskState.Diskless, Frozen: false });
        await one.UntilNumberAsync("writer", above: await one.LastNumberAsync("writer"));
        await two.RunAsync($"{Faults}; echo 0 >enable_faults");
        await one.DoAsync(Permit);
        await pair.DoAsync("cut", "1", "2");
        await two.UntilAsync("the end of its calls", view =>
            view is { Disk: DiskState.Diskless, Link: CopyLink.StandAlone }
        );
        Assert.Equal("The copy has no disk.", (await two.CallAsync(new() { Command = Connect }))!.Problem);
        await pair.DoAsync("heal");

        Assert.Null(await two.CallAsync(new() { Command = Retire }));
        two.Name = new(two.Name) { Serial = 99 };
        await two.CallAsync(
            new()
            {
                Command = Create,
                Id = two.Name,
                Peer = one.Name,
                SizeBytes = 16 * MiB,
            }
        );
        await one.DoAsync(Disconnect);
        await one.CallAsync(new() { Command = ChangePeer, Peer = two.Name });
        await pair.LinkAsync();
        await one.DoAsync(Connect);
        await two.DoAsync(Attach, Connect);
        await pair.UntilInSyncAsync();
        var acknowledged = await one.LastNumberAsync("writer");

        await two.DoAsync(Disconnect);
        await pair.DoAsync("off", "1");
        Assert.True(await two.CallAsync(new() { Command = Promote }) is { Primary: false, Disk: DiskState.Outdated });
        await two.DoAsync(Permit, ForcePromote, Open);
        await two.UntilAsync("the content", view => view.Ready);
        Assert.Contains($"{acknowledged} PLAINTEXT", await two.RunAsync($"cat {Data}/log"), StringComparison.Ordinal);
    }

    // It fails until the unmount has ended.
    private static async Task DemoteAsync(GuestLauncher guest)
    {
        ReplicaView? view = null;
        for (var attempt = 0; attempt < 20 && view is not { Primary: false }; attempt++)
            view = await guest.CallAsync(new() { Command = Demote });
        Assert.True(view is { Primary: false, Open: false }, $"{view}");
    }
}
