using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Placement.Tests.Copies;

/// <summary>What <c>crux whatif</c> says. The records of the copies are written by hand, and proctor takes no step after that.</summary>
public sealed class LossTests
{
    private const string Shop = """
        run db1 prefer name == "n1" { exec "/db"
          memory 600MiB
          volume data }
        once migrate1 after db1 { exec "/quit" }
        run app1 x2 after migrate1 { exec "/app"
          port http
          route "shop.example" }
        ingress on all { address "10.0.0.100" }
        """;

    private readonly SimulatedFlock _flock = SimulatedContainers.NewFlock(3);

    [Fact]
    public void A_volume_with_one_copy_takes_down_its_service_and_what_depends_on_that()
    {
        Run(Shop);

        Assert.Equal(
            [
                "n1: db1, the volume db1.0.data binds it to n1",
                "n1: app1, it depends on db1",
                "n1: shop.example, it leads to app1",
            ],
            Survey()
        );
        Assert.Equal(["db1", "app1", "shop.example"], Lose("n1").Down.Select(it => it.Name));
    }

    [Fact]
    public void With_a_current_second_copy_no_loss_takes_anything_down()
    {
        Run(Shop);
        Record("db1.0");

        Assert.Empty(Survey());
        foreach (var preview in (PreviewReply[])[Lose("n1"), Lose("n1", drains: true)])
        {
            var step = preview.Services.Single(it => it.Name == "db1").Steps.Single();
            Assert.Equal(("move", "n1", "n2"), (step.Action, step.From, step.To));
            Assert.Equal(["db1.0.data"], preview.Takeovers.Single().Volumes);
            Assert.Empty(preview.Down);
        }
        Assert.Empty(Lose("n2").Takeovers);
    }

    [Theory]
    [InlineData("", false, "the copy on n2 is not current")]
    [InlineData("run big1 where name == \"n2\" { exec \"/big\"\n memory 600MiB }", true, "not enough free memory")]
    [InlineData("run other1 where name == \"n2\" apart from db1 { exec \"/other\" }", true, "apart from")]
    public void A_copy_takes_over_only_if_it_is_current_and_the_service_fits_there(
        string more,
        bool isCurrent,
        string reason
    )
    {
        Run($"{Shop}\n{more}");
        Record("db1.0", isCurrent);

        Assert.Contains(reason, Survey().Single(line => line.StartsWith("n1: db1", StringComparison.Ordinal)));
        Assert.Contains(reason, Lose("n1").Down.Single(it => it.Name == "db1").Reason);
    }

    [Fact]
    public void The_services_of_a_named_volume_fail_over_together()
    {
        Run(
            """
            volume files
            run a1 x2 prefer name == "n1" { exec "/a"
              mount files shared }
            every "0 3 * * *" run b1 { exec "/quit"
              mount files }
            """
        );
        Assert.Equal(["n1: a1", "n1: b1"], Survey().Select(line => line.Split(',')[0]));

        Record("shop.0");

        Assert.Empty(Survey());
    }

    [Theory]
    [InlineData("ingress on name == \"n3\"", "n3")]
    [InlineData("ingress on name != \"n1\"", "n2 n3")]
    [InlineData("ingress on name != \"n1\" { address \"10.0.0.100\" }", "")]
    public void Routes_need_two_ingress_nodes_and_a_shared_address(string ingress, string nodes)
    {
        Run($"{ingress}\nrun web2 {{ exec \"/web\"\n port http\n route \"shop.example\" }}");

        Assert.Equal(nodes, string.Join(' ', Survey().Select(line => line.Split(':')[0])));
    }

    [Fact]
    public void A_service_that_only_one_node_may_run_is_down_and_a_published_port_changes_its_address()
    {
        Run(
            """
            run gpu1 on name == "n3" { exec "/gpu" }
            run mail1 prefer name == "n2" { exec "/mail"
              network private
              port smtp = 25 publish 25 }
            """
        );

        Assert.Equal(["n2: mail1:25", "n3: gpu1"], Survey().Select(line => line.Split(',')[0]));
    }

    [Fact]
    public void Without_a_majority_of_the_keepers_neither_copy_goes_on()
    {
        Run(Shop);
        Record("db1.0");

        var lines = Survey(unhealthy: "n3").Select(line => line.Split(',')[0]);

        Assert.Equal(
            ["n1: the store", "n1: db1", "n2: the store", "n2: db1"],
            lines.Where(line =>
                !line.Contains("app1", StringComparison.Ordinal) && !line.Contains("shop", StringComparison.Ordinal)
            )
        );
    }

    private static ByteString IdOf(SimulatedNode node) => ByteString.CopyFrom(node.Id.ToArray());

    private void Run(string list)
    {
        foreach (var node in _flock.Nodes)
            node.Attributes[NodeNeeds.Replicas] = "";
        _flock.Run(3);
        _flock.Apply(list);
        _flock.Run(30);
    }

    private void Record(string owner, bool isCurrent = true)
    {
        var places = _flock.Nodes.ConvertAll(node => new ReplicaPlace { NodeId = IdOf(node), Node = node.Name });
        var set = new ReplicaSet
        {
            Version = 1,
            Primary = places[0],
            Secondary = places[1],
            Mirrored = isCurrent,
        };
        _flock.Write(IntentKeys.Replicas + owner, set.ToByteArray());
    }

    private PreviewReply Lose(string node, bool drains = false) =>
        _flock.Preview(
            new()
            {
                LostKey = "node",
                LostValue = node,
                Drains = drains,
            }
        );

    private List<string> Survey(string unhealthy = "")
    {
        var voters = _flock.Nodes.Select(node => new Voter { NodeId = IdOf(node), Healthy = node.Name != unhealthy });
        var reply = _flock.Preview(
            new()
            {
                EachNode = true,
                Store = new() { Voters = { voters } },
            }
        );
        return
        [
            .. reply.Losses.SelectMany(loss => loss.Down, (loss, part) => $"{loss.Node}: {part.Name}, {part.Reason}"),
        ];
    }
}
