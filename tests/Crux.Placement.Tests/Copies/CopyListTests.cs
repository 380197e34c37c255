using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Placement.Tests.Copies;

/// <summary>What the words of a list mean for proctor, and which lists are refused.</summary>
public sealed class CopyListTests
{
    private const long GiB = 1L << 30;

    private readonly SimulatedFlock _flock = SimulatedContainers.NewFlock(3);

    [Fact]
    public void The_words_change_no_digest_and_have_each_folder_looked_at_again()
    {
        _flock.Run(3);
        _flock.Apply(Shop("", ""));
        _flock.Run(30);
        var before = _flock.Proctor.Catalog;

        var after = Store(before, Shop("copies 2 size 2GiB", "copies 2 size 5GiB"), out var touched);

        Assert.Equal(before.Effective.Select(it => it.Digest), after.Services.Values.Select(it => it.Listed.Digest));
        Assert.Superset(new HashSet<string> { "db1", "app1", "shop" }, touched);
        string[] folders = ["db1.0", "db1.1", "shop.0", "web1.0", "shop.1"];
        Assert.Equal([0, 0, 0, null, null], folders.Select(owner => ReplicatedFolders.SizeOf(before, owner)));
        Assert.Equal(
            [5 * GiB, 5 * GiB, 4 * GiB, null, null],
            folders.Select(owner => ReplicatedFolders.SizeOf(after, owner))
        );
        Assert.Equal(
            ["app1", "db1", "nginx1"],
            after.Effective.Where(it => ReplicatedFolders.IsWantedBy(after, it)).Select(it => it.Name)
        );
    }

    [Fact]
    public void A_new_service_goes_only_to_a_node_that_can_keep_a_copy()
    {
        var request = new PreviewRequest
        {
            List = SimulatedFlock.Body(Shop("copies 2 size 1GiB", "copies 2 size 1GiB")),
        };
        _flock.Run(3);
        var rules = _flock.Preview(request).Services.Single(it => it.Name == "db1").Rules;
        Assert.Contains("apt-get install drbd-utils e2fsprogs nftables rsync wireguard-tools", rules.Single().Rule);

        Equip("n3");

        var steps = _flock.Preview(request).Services.Where(it => it.Name != "web1").SelectMany(it => it.Steps);
        Assert.Equal(["n3", "n3", "n3"], steps.Select(step => step.To));
    }

    [Fact]
    public void An_instance_on_a_node_without_the_tools_keeps_its_place_and_the_list_is_refused()
    {
        _flock.Run(3);
        _flock.Apply(Shop("", ""));
        _flock.Run(30);
        var home = _flock.Where("db1");
        Equip([.. _flock.Nodes.Select(node => node.Name).Except([home])]);

        var preview = _flock.Preview(new() { List = SimulatedFlock.Body(Shop("", "copies 2 size 1GiB")) });

        Assert.Empty(preview.Stops);
        Assert.Empty(preview.Services.SelectMany(it => it.Steps));
        Assert.Contains($"{home} can't keep a copy", Assert.Single(preview.Objections).Text);
        Assert.Equal(
            new CopyChange
            {
                Volume = "data of db1",
                AfterBytes = GiB,
                HasData = true,
            },
            Assert.Single(preview.Copies)
        );
    }

    [Theory]
    [InlineData("run db1 { volume a copies 2 size 1GiB }", "")]
    [InlineData("run db1 { volume a copies 2 size 1GiB\n volume b }", "The volume b of db1 has one copy")]
    [InlineData(
        "volume a copies 2 size 1GiB\nvolume b\nrun x1 { mount a\n mount b }\nrun y1 { mount b }",
        "The volume b has one copy"
    )]
    [InlineData(
        "volume a copies 2 size 1GiB\nrun x1 { mount a }\nrun y1 { mount a read-only\n volume b }",
        "The volume b of y1 has one copy"
    )]
    [InlineData("run db1 on all { volume a copies 2 size 1GiB }", "has 'on all'")]
    [InlineData("run db1 { volume a copies 2 size 1GiB\n mount \"/srv/b\" at \"/b\" }", "writes to /srv/b")]
    [InlineData("run db1 { volume a copies 2 size 1GiB\n mount \"/srv/b\" at \"/b\" shared }", "")]
    [InlineData("run db1 where name == \"n2\" { volume a copies 2 size 1GiB }", "there is only n2")]
    [InlineData("run db1 { volume a copies 2 size 9TiB\n volume b copies 2 size 9TiB }", "the limit is 15TiB")]
    public void A_list_that_could_not_fail_over_is_refused(string text, string part)
    {
        Equip("n1", "n2", "n3");

        var objections = _flock.Preview(new() { List = SimulatedContainers.Body(text) }).Objections;

        Assert.Equal(part.Length == 0 ? 0 : 1, objections.Count);
        Assert.All(objections, it => Assert.Contains(part, it.Text));
    }

    [Fact]
    public void Two_copies_need_three_nodes_three_voters_and_the_tools_on_two()
    {
        var list = SimulatedFlock.Body(Shop("", "copies 2 size 1GiB"));
        Equip("n1");
        Assert.Contains("n2, n3 can't keep a copy", RefusalOf(new() { List = list }));

        Equip("n2");
        var one = new StoreVoters { Voters = { new Voter() } };
        Assert.Contains("3 store nodes", RefusalOf(new() { List = list, Store = one }));
        var withEtcd = _flock.Preview(
            new()
            {
                List = list,
                Store = new() { IsEtcd = true },
            }
        );
        Assert.Empty(withEtcd.Objections);
        Assert.Contains("etcd keeps its majority", Assert.Single(withEtcd.CopyWarnings));

        var pair = SimulatedContainers.NewFlock(2);
        pair.Run(3);
        Assert.Contains("need 3 nodes", Assert.Single(pair.Preview(new() { List = list }).Objections).Text);
    }

    [Fact]
    public void A_size_grows_and_never_shrinks()
    {
        Equip("n1", "n2", "n3");
        var set = new ReplicaSet
        {
            Version = 1,
            SizeBytes = 9 * GiB,
            HeldBytes = 5 * GiB,
        };
        _flock.Write(IntentKeys.Replicas + "db1.0", set.ToByteArray());

        Assert.Contains("can't shrink to 4GiB", RefusalOf(ListWith("copies 2 size 4GiB")));
        Assert.Equal("", RefusalOf(ListWith("copies 2 size 6GiB")));
        Assert.Equal("", RefusalOf(ListWith("copies 1")));

        static PreviewRequest ListWith(string words) => new() { List = SimulatedFlock.Body(Shop("", words)) };
    }

    private static string Shop(string ofNamed, string ofOwn) =>
        $$"""
            volume static {{ofNamed}}
            volume uploads {{ofNamed}}
            run app1 { exec "/app"
              mount static
              mount uploads }
            run nginx1 { exec "/nginx"
              mount static read-only }
            run db1 { exec "/db"
              volume data {{ofOwn}} }
            run web1 { exec "/web" }
            """;

    private Catalog Store(Catalog catalog, string text, out SortedSet<string> touched)
    {
        var change = SimulatedFlock.ChangeOf(catalog.Intent, SimulatedFlock.Body(text));
        var batch = _flock.Store.Commit(change.ToTransaction(allowsStop: false, default).Writes);
        return catalog.After(batch, out touched!);
    }

    private string RefusalOf(PreviewRequest request) =>
        string.Join(' ', _flock.Preview(request).Objections.Select(it => it.Text));

    private void Equip(params string[] names)
    {
        foreach (var node in _flock.Nodes.Where(node => names.Contains(node.Name)))
            node.Attributes[NodeNeeds.Replicas] = "";
        _flock.Run(3);
    }
}
