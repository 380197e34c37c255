using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Khan.Planning;
using Crux.Node;
using Crux.Placement.Dean;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Google.Protobuf;

namespace Crux.Placement.Tests;

public sealed class DeanTests : IDisposable
{
    private const string Web =
        "run web1 {\nexec \"/web\" \"${port.http}\"\nport http\ncheck tcp on http\nenv B = \"2\"\nenv A = \"1\"\n}";

    private static readonly DeanShare Empty = new(new StoredShare(), []);

    private readonly string _folder = Directory.CreateTempSubdirectory("crux-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string DigestOf(string text) => AppliedList.Of(SimulatedFlock.Body(text)).Services[0].Digest;

    private static Share Offer(ulong epoch, ulong generation, byte[] list, string? digest = null) =>
        new()
        {
            Epoch = epoch,
            Generation = generation,
            Assignments =
            {
                new Assignment
                {
                    List = "shop",
                    Service = "web1",
                    Epoch = 1,
                    Serial = 1,
                    Digest = digest ?? DigestOf(Web),
                },
            },
            Lists = { ByteString.CopyFrom(list) },
        };

    // A different digest would restart every instance of every flock that upgrades.
    [Fact]
    public void The_digest_of_a_statement_is_fixed_and_ignores_what_does_not_concern_the_process()
    {
        Assert.Equal("6567bac72e6ef15430b36e1f3bb15822", DigestOf(Web));
        Assert.Equal(
            DigestOf(Web),
            DigestOf(
                "# comment\nrun web1 x9 apart rack {\nenv A = \"1\"\n  env B = \"2\"\nport http\ncheck tcp on http\nrestart always\nexec \"/web\" \"${port.http}\"\n}"
            )
        );
        Assert.NotEqual(DigestOf(Web), DigestOf(Web.Replace("\"1\"", "\"3\"")));
    }

    [Fact]
    public void A_share_of_a_lower_epoch_or_generation_is_refused()
    {
        var list = SimulatedFlock.Sign(Web);
        var share = Empty.Take(Offer(2, 5, list), SimulatedFlock.Signatures)!;
        Assert.Null(share.Take(Offer(1, 9, list), SimulatedFlock.Signatures));
        Assert.Null(share.Take(Offer(2, 4, list), SimulatedFlock.Signatures));
        Assert.Single(share.Take(Offer(3, 1, list), SimulatedFlock.Signatures)!.Stored.Assignments);
    }

    [Fact]
    public void No_change_to_a_signed_list_is_accepted()
    {
        var random = new Random(1);
        var signed = SimulatedFlock.Sign(Web);
        for (var round = 0; round < 300; round++)
        {
            var list = round % 3 == 0 ? signed[..random.Next(signed.Length)] : [.. signed];
            if (round % 3 != 0)
                list[random.Next(list.Length)] ^= (byte)random.Next(1, 256);
            var digest = new Document(list).List.Services is [var altered] ? altered.Digest : null;
            var share = Empty.Take(Offer(1, 1, list, digest), SimulatedFlock.Signatures)!;
            Assert.Equal((0, 1), (share.Stored.Assignments.Count, share.Refused.Count));
        }
    }

    [Fact]
    public void A_share_is_read_back_and_a_damaged_one_stops_nothing()
    {
        var (store, share) = (
            new ShareStore(_folder),
            Empty.Take(Offer(1, 1, SimulatedFlock.Sign(Web)), SimulatedFlock.Signatures)!
        );
        Assert.Null(store.Write(share.Stored));
        Assert.Equal(share.Stored, store.Read(out _));
        File.AppendAllText(Path.Combine(_folder, "dean", "share"), "x");
        Assert.Null(store.Read(out var problem));
        Assert.Contains("checksum", problem);

        var dean = new DeanMachine(null, [])
        {
            Statuses =
            [
                new InstanceStatus
                {
                    Id = "web1.0.1-1",
                    Instance = "web1_0",
                    Phase = InstancePhase.Serving,
                },
            ],
        };
        Assert.Empty(dean.Step(Instant.Zero).Stops);
        dean.Share = Empty;
        Assert.Equal(["web1.0.1-1"], dean.Step(Instant.Zero).Stops);
    }

    [Fact]
    public async Task An_instance_that_is_stopped_on_a_full_disk_is_not_in_the_share_after_a_reboot()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "It mounts a small disk.");
        var share = Empty.Take(Offer(1, 1, SimulatedFlock.Sign(Web)), SimulatedFlock.Signatures)!.Stored;
        var rest = share.Clone();
        share.Assignments.Add(new StoredAssignment { Spec = new InstanceSpec { Id = "gone1.0.1-9" } });
        await ShellAsync($"mount -t tmpfs -o size=64k tmpfs {_folder}");
        try
        {
            var store = new ShareStore(_folder);
            Assert.Null(store.Write(share));
            await ShellAsync($"! cat /dev/zero >{_folder}/filler 2>/dev/null");

            Assert.NotNull(store.Write(rest));
            Assert.Equal(rest, new ShareStore(_folder).Read(out _));

            File.Delete(Path.Combine(_folder, "filler"));
            Assert.Null(store.Write(share));
            Assert.Equal(share, new ShareStore(_folder).Read(out _));
        }
        finally
        {
            await ShellAsync($"umount {_folder}");
        }

        static async Task ShellAsync(string script)
        {
            using var shell = global::System.Diagnostics.Process.Start("sh", ["-c", script]);
            await shell.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.Equal(0, shell.ExitCode);
        }
    }

    [Fact]
    public void A_share_that_can_not_be_written_takes_no_new_instance()
    {
        File.WriteAllText(Path.Combine(_folder, "dean"), "in the way");
        var share = Empty.Take(Offer(1, 1, SimulatedFlock.Sign(Web)), SimulatedFlock.Signatures)!;
        share = share.RefuseNew(Empty, new ShareStore(_folder).Write(share.Stored)!);
        Assert.Empty(share.Stored.Assignments);
        Assert.Contains("can't be written", Assert.Single(share.Refused).Reason);
    }

    [Fact]
    public void The_nodes_own_list_starts_in_order_and_refuses_what_needs_a_flock()
    {
        var path = Path.Combine(_folder, "node.khan");
        File.WriteAllText(
            path,
            "run db1 { exec \"/db\" }\nrun web1 after db1 { exec \"/web\" }\nrun gpu1 where label(gpu) { exec \"/gpu\" }"
        );
        var (instances, warnings) = LocalList
            .Read(path)
            .Plan(new PlanNode(default, "n1", "", 1_000, 1 << 30, new Dictionary<string, string>()));
        Assert.Contains("where label(gpu)", Assert.Single(warnings));
        var dean = new DeanMachine(null, instances);
        var db = Assert.Single(dean.Step(Instant.Zero).Starts);
        dean.Statuses =
        [
            new InstanceStatus
            {
                Id = db.Id,
                Instance = "db1_0",
                Phase = InstancePhase.Serving,
            },
        ];
        Assert.Equal("web1_0", Assert.Single(dean.Step(Instant.Zero).Starts).Instance);

        File.WriteAllText(path, "run galumph2");
        Assert.Contains(
            "node.khan:1:5: A node's own list can only run installed programs.",
            Assert.Throws<NodeStartException>(() => LocalList.Read(path)).Message
        );
    }
}
