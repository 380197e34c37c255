using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Security;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Google.Protobuf;

namespace Crux.Placement.Tests;

/// <summary>How the names of a list's networks are signed, stored and brought to the instances.</summary>
public sealed class JoinTests
{
    private readonly SimulatedFlock _flock = PrivateFlock();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Going_from_uses_to_join_and_adding_or_removing_a_member_restarts_nothing(bool withTable)
    {
        _flock.Apply(Statement("a", "uses b as b") + Statement("b", "uses a as a"));
        _flock.RunUntil(() => _flock.Serving("a") + _flock.Serving("b") == 2);
        var pids = _flock.Pids("a");
        _flock.Invariant = () => Assert.Equal(pids, _flock.Pids("a"));

        foreach (var members in new[] { "a b", "a b c", "a c", "a" })
        {
            _flock.Apply(ListOf(members.Split(' ')), withTable: withTable);
            _flock.Run(10);
            _flock.ReplaceProctor();
            _flock.Run(30);

            Assert.Equal(members.Split(' '), NamesOf("a"));
        }
    }

    [Fact]
    public void A_new_member_changes_no_other_document_and_the_plan_says_whose_names_change()
    {
        _flock.Apply(ListOf("a", "b") + Statement("apart", "join other as apart"));
        _flock.RunUntil(() => _flock.Serving("a") == 1);
        var next = SimulatedFlock.Body(ListOf("a", "b", "c") + Statement("apart", "join other as apart"));

        var change = SimulatedFlock.ChangeOf(_flock.Proctor.Intent, next);
        var plan = _flock.Preview(new PreviewRequest { List = next });

        Assert.Equal("c", Assert.Single(change.ChangedDocuments).List.Services[0].Name);
        Assert.Equal(["a", "b"], plan.Services.Where(it => it.NamesChange).Select(it => it.Name));
    }

    [Fact]
    public void A_change_that_leaves_the_members_alone_keeps_the_document_of_the_networks()
    {
        _flock.Apply(ListOf("a", "b"));
        var next = SimulatedFlock.Body(ListOf("a", "b") + Statement("apart", ""));

        var change = SimulatedFlock.ChangeOf(_flock.Proctor.Intent, next);

        Assert.Equal(_flock.Proctor.Intent.Lists["shop"].Networks!.Hash, change.List!.Networks!.Hash);
    }

    [Fact]
    public void A_version_that_stays_after_a_revert_keeps_its_names()
    {
        _flock.Apply(ListOf("web1", "b"));
        _flock.RunUntil("done");
        _flock.Apply(Statement("web1", "join net as web1\nenv A = \"2\"") + ListOf("b", "c"));
        _flock.RunUntil("done");

        Assert.Null(_flock.Control("revert"));
        _flock.RunUntil("reverted");
        _flock.Run(120);

        Assert.Equal(["web1", "b"], NamesOf("web1"));
    }

    [Fact]
    public void What_is_stored_grows_with_the_services_and_not_with_their_square()
    {
        Assert.InRange(StoredBytes(80), 1, 4.2 * StoredBytes(20));

        static long StoredBytes(int count)
        {
            var flock = PrivateFlock();
            flock.Apply(ListOf([.. Enumerable.Range(100, count).Select(number => $"s{number}")]));
            flock.RunUntil(() => flock.Proctor.Intent.Rollouts.Count == count);
            return flock.Store.SizeBytes;
        }
    }

    [Theory]
    [InlineData("shop", false, true)]
    [InlineData("shop", true, false)]
    [InlineData("other", false, false)]
    public void A_node_takes_names_only_from_networks_that_an_operator_signed_for_that_list(
        string list,
        bool isOfStranger,
        bool isTaken
    )
    {
        var service = SimulatedFlock.ChangeOf(new IntentSnapshot(), SimulatedFlock.Body(ListOf("a"))).List!.Services[0];
        var body = new NetworksBody
        {
            Version = 1,
            List = list,
            Members =
            {
                new ListedMember
                {
                    Service = "bank1",
                    Network = "net",
                    Names = { "db" },
                },
            },
        };
        var networks = SimulatedFlock.Sign(NetworksFormat.Kind, body, isOfStranger ? OperatorKey.Create() : null);
        var offer = new Share
        {
            Assignments =
            {
                new Assignment
                {
                    Service = "a",
                    List = "shop",
                    Digest = service.Digest,
                },
            },
            Lists = { Document.BytesOf(service.Sources.List) },
            Networks = { ByteString.CopyFrom(networks) },
        };

        var share = new DeanShare(new StoredShare(), []).Take(offer, SimulatedFlock.Signatures)!;

        Assert.Equal(isTaken, share.Stored.Assignments.Any(it => it.Spec.Uses.Any(use => use.Name == "db")));
    }

    private static SimulatedFlock PrivateFlock()
    {
        var flock = new SimulatedFlock(2);
        flock.Nodes.ForEach(node => node.Attributes["private-networks"] = "true");
        flock.Run(2);
        return flock;
    }

    private static string ListOf(params string[] members) =>
        string.Concat(members.Select(name => Statement(name, $"join net as {name}")));

    private static string Statement(string name, string lines) =>
        $"run {name} {{\nexec \"/web\"\nnetwork private\nhost \"{name}\"\n{lines}\n}}\n";

    private IEnumerable<string> NamesOf(string service) =>
        _flock
            .Nodes.SelectMany(node => node.Dean.Share!.Stored.Assignments)
            .Single(it => it.Assignment.Service == service)
            .Spec.Uses.Select(use => use.Name);
}
