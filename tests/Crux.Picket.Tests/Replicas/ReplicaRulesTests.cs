using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Networks;
using Crux.Launcher.Replicas;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using Google.Protobuf;

namespace Crux.Picket.Tests.Replicas;

/// <summary>What the launcher reads and decides about copies. It needs no DRBD.</summary>
public sealed class ReplicaRulesTests : IDisposable
{
    private const string Owner = "job1.0";

    private const string Devices = """
        version: 8.4.11 (api:1/proto:86-101)
        srcversion: 059B1B470318F053F5077D5
         0: cs:Unconfigured
         1: cs:SyncSource ro:Secondary/Primary ds:UpToDate/Inconsistent C r-----
            ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:65280
        	[>....................] sync'ed:  0.1% (65280/65280)K

        28800: cs:StandAlone ro:Primary/Unknown ds:UpToDate/DUnknown   s-----
            ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
        28801: cs:WFReportParams ro:Primary/Unknown ds:Diskless/Outdated C r----s
            ns:0 nr:0 dw:0 dr:0 al:8 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:4

        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("crux-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Each_device_of_the_kernels_list_is_read()
    {
        var devices = DrbdStatus.Parse(Devices);

        Assert.Equal([0, 1, 28_800, 28_801], devices.Keys.Order());
        Assert.Equal(DrbdStatus.Down, devices[0]);
        Assert.True(
            devices[1]
                is {
                    Link: CopyLink.Connected,
                    IsSettled: false,
                    IsPeerPrimary: true,
                    PeerDisk: DiskState.Inconsistent,
                    OutOfSyncBytes: 65_280 << 10
                }
        );
        Assert.True(
            devices[28_800]
                is { Link: CopyLink.StandAlone, IsFrozen: true, IsPrimary: true, PeerDisk: DiskState.Unknown }
        );
        Assert.True(devices[28_801] is { Link: CopyLink.Connecting, IsFrozen: false, MayBeStale: true });
    }

    [Fact]
    public void A_damaged_list_never_throws_and_makes_no_further_disk_current()
    {
        var random = new Random(120);
        for (var round = 0; round < 2_000; round++)
        {
            var text = Devices.Remove(random.Next(Devices.Length - 8), random.Next(8));
            text = text.Insert(random.Next(text.Length), new string("9 :\n/s"[random.Next(6)], random.Next(30)));

            var devices = DrbdStatus.Parse(text).Values;

            Assert.DoesNotContain(devices, device => device.PeerDisk == DiskState.UpToDate);
        }
    }

    [Fact]
    public void Both_nodes_derive_the_same_pair_and_each_copy_has_a_reserved_address()
    {
        var random = new Random(121);
        var names = Enumerable
            .Range(0, 500)
            .Select(_ => new ReplicaName
            {
                Node = ByteString.CopyFrom((byte)random.Next(3)),
                Serial = (ulong)random.NextInt64(),
            })
            .ToList();

        Assert.Equal(names.Count, names.Select(ReplicaAddress.Of).Distinct().Count());
        Assert.All(names, name => Assert.InRange(ReplicaAddress.Of(name) >> 24, 240u, 254u));
        Assert.All(names, name =>
            Assert.Equal(ReplicaAddress.PairOf(name, names[0]), ReplicaAddress.PairOf(names[0], name))
        );
        Assert.Equal(names.Count, names.Select(name => ReplicaAddress.PairOf(name, names[0])).Distinct().Count());
    }

    [Fact]
    public void A_view_keeps_the_time_of_a_loss_and_hides_small_changes_of_the_free_space()
    {
        var before = new ReplicaView
        {
            ApartSinceBootMs = 5,
            TotalBytes = 1_000,
            FreeBytes = 500,
        };
        ReplicaView After(ReplicaView earlier, CopyLink link, long free)
        {
            var view = new ReplicaView
            {
                Link = link,
                TotalBytes = 1_000,
                FreeBytes = free,
            };
            ReplicaViews.Continue(view, earlier, nowBootMs: 9);
            return view;
        }

        Assert.Equal(before, After(before, CopyLink.StandAlone, free: 491));
        var connected = After(before, CopyLink.Connected, free: 490);
        Assert.True(connected is { ApartSinceBootMs: 0, FreeBytes: 490 });
        Assert.Equal(9, After(connected, CopyLink.Connecting, free: 490).ApartSinceBootMs);
    }

    [Fact]
    public void No_instance_gets_an_empty_or_a_sealed_folder_in_the_place_of_a_copy()
    {
        var volumes = new VolumeStore(_folder);
        var gate = new ReplicaGate(volumes);
        var plain = Specs.Sleeper("a").WithVolume();
        var replicated = plain.Clone().With(spec => spec.ReplicatedOwners.Add(Owner));
        (bool, bool) Held() => (gate.Holds(plain), gate.Holds(replicated));

        Assert.Equal((false, true), Held());
        gate.Set(Owner, FolderAccess.Closed);
        Directory.CreateDirectory(volumes.FolderOf(Owner));
        Assert.Equal((true, true), Held());
        volumes.Create(VolumeId.In(Owner, "data"), user: 7, _ => { });
        Assert.Equal((false, true), Held());
        volumes.Seal(Owner, 3);
        Assert.Equal((true, true), Held());
        gate.Set(Owner, FolderAccess.Ready);
        Assert.Equal((false, false), Held());
        gate.Pause([Owner]);
        Assert.Equal((true, true), Held());
    }

    [Fact]
    public void A_user_runs_only_while_none_of_its_copies_is_frozen_and_one_of_a_plain_folder_is_left_alone()
    {
        var volumes = new VolumeStore(_folder);
        var gate = new ReplicaGate(volumes);
        var (plain, both) = (new User(), new User());
        volumes.Create(VolumeId.In(Owner, "data"), user: 7, _ => { });
        gate.Set(Owner, FolderAccess.Closed);
        gate.Admit(plain, [Owner], replicated: []);
        gate.Set("a1.0", FolderAccess.Ready);
        gate.Set("b1.0", FolderAccess.Ready);
        gate.Admit(both, ["a1.0", "b1.0"], replicated: []);

        gate.Pause([Owner, "a1.0", "b1.0"]);
        gate.Pause([Owner, "b1.0"]);
        Assert.Equal((false, true), (plain.IsPaused, both.IsPaused));
        gate.Pause([]);
        Assert.False(both.IsPaused);
        gate.Evict(Owner);
        gate.Evict("b1.0");
        Assert.Equal((false, true), (plain.IsEvicted, both.IsEvicted));
    }

    [Fact]
    public void A_start_after_a_power_cut_finishes_a_leave_and_sets_aside_what_is_in_its_way()
    {
        var volumes = new VolumeStore(Directory.CreateDirectory(LauncherSite.VolumesIn(_folder)).FullName);
        var retired = new RetiredStore(_folder);
        var paths = new ReplicaPaths(_folder, Owner);
        Directory.CreateDirectory(Path.Combine(paths.Leaving, ReplicaPaths.Names.Exported, "new"));
        Directory.CreateDirectory(Path.Combine(volumes.FolderOf(Owner), "old"));
        Directory.CreateDirectory(new ReplicaPaths(_folder, "half1.0").Creating);
        Directory.CreateDirectory(Path.Combine(retired.Root, "ancient1.0@5"));

        Assert.Empty(new ReplicaStore(_folder, volumes, retired).Recover());
        retired.Expire();

        Assert.Equal($"{Owner}.new", Assert.Single(volumes.All).Id);
        Assert.Equal(2, Directory.GetDirectories(retired.Root).Length);
        Assert.Single(Directory.GetDirectories(retired.Root, "old", SearchOption.AllDirectories));
    }

    [Fact]
    public void Nothing_deletes_an_orphaned_copy()
    {
        var retired = new RetiredStore(_folder);
        var copy = Directory.CreateDirectory(new ReplicaPaths(_folder, Owner).Folder).FullName;
        File.WriteAllText(Path.Combine(copy, "data"), "orders");

        retired.AddOrphan(copy, Owner);
        retired.Prune();
        retired.Remove(Owner);

        var orphan = Assert.Single(retired.ListOrphans());
        Assert.Equal((Owner, "orders"), (orphan.Owner, File.ReadAllText(Path.Combine(orphan.Path, "data"))));
    }

    [Fact]
    public void A_primary_that_has_stood_still_is_paused_until_its_peer_has_had_to_answer()
    {
        var primary = new ReplicaView { Owner = Owner, Primary = true };
        ReplicaView[] copies = [primary, new(primary) { Owner = "alone1.0", Permit = true }, new() { Owner = "b1.0" }];
        var doubt = new WakeDoubt(startMs: 50_000);

        Assert.Empty(doubt.Look(52_900, copies));
        Assert.Equal([Owner], doubt.Look(60_000, copies));
        Assert.Equal([Owner], doubt.Look(62_600, copies));
        Assert.Empty(doubt.Look(63_000, copies));
    }

    [Fact]
    public void No_program_of_the_machine_reaches_a_copys_address()
    {
        Assert.SkipUnless(NetworkNamespace.MayBeCreated() && Nft.IsInstalled, "It needs root and nft.");
        using var network = NetworkNamespace.Create();
        NetworkNamespace.Enter(network, () =>
        {
            var own = Ipv4.Parse("240.1.2.3");
            using var links = new Links();
            links.Raise("lo");
            links.Assign("lo", own);
            using var copy = new UdpClient(new IPEndPoint(IPAddress.Any, ReplicaAddress.Port));
            using var caller = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
            byte Receive()
            {
                IPEndPoint? sender = null;
                return copy.Receive(ref sender)[0];
            }

            caller.Send([1], new IPEndPoint(Ipv4.ToAddress(own), ReplicaAddress.Port));
            Assert.Equal(1, Receive());
            Nft.Apply(ReplicaLinkRules.Script("cruxcp0a1b2c3d", [own]));
            caller.Send([2], new IPEndPoint(Ipv4.ToAddress(own), ReplicaAddress.Port));
            caller.Send([3], new IPEndPoint(IPAddress.Loopback, ReplicaAddress.Port));
            Assert.Equal(3, Receive());
        });
    }

    private sealed class User : IFolderUser
    {
        public bool IsPaused { get; private set; }

        public bool IsEvicted { get; private set; }

        public void SetPaused(bool isPaused) => IsPaused = isPaused;

        public void Evict() => IsEvicted = true;
    }
}
