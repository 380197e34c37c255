using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Placement.Commands;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Placement.Tests;

/// <summary>Templates, images and signed commands.</summary>
public sealed class ProgramTests
{
    private readonly SimulatedFlock _flock = new(4);

    [Theory]
    [InlineData("restart", false)]
    [InlineData("signal HUP", true)]
    public void A_changed_template_or_value_reaches_every_instance(string onChange, bool keepsProcesses)
    {
        var list = $"run web1 x4 {{\n file \"f\" from \"t\"\n on change {onChange}\n}}";
        _flock.SetManifest("a=1");
        _flock.Apply(list, "x${manifest.a}");
        _flock.RunUntil("done");
        _flock.Invariant = () => Assert.True(_flock.Serving("web1") >= 4);
        foreach (
            var (change, expected) in new (Action, string)[]
            {
                (() => _flock.SetManifest("a=2"), "x2"),
                (() => _flock.Apply(list, "y${manifest.a}"), "y2"),
            }
        )
        {
            var pids = _flock.Pids("web1");
            change();
            _flock.Run(60);
            Assert.Equal(
                (keepsProcesses ? 4 : 0, 4),
                (pids.Intersect(_flock.Pids("web1")).Count(), _flock.State.Services[0].Ready)
            );
            Assert.All(_flock.Nodes, node =>
                Assert.Equal(
                    expected,
                    string.Concat(
                        node.Dean.Share!.Stored.Assignments.Single()
                            .Spec.Files[0]
                            .Content.Parts.Select(part => part.Literal)
                    )
                )
            );
        }
    }

    [Fact]
    public void Changed_names_reach_every_running_instance_and_repeat_no_job()
    {
        _flock.Nodes.ForEach(node => node.Attributes["private-networks"] = "true");
        _flock.Apply(ListWith("uses db1 as db"));
        _flock.RunUntil(() => _flock.Serving("web1") == 4);
        _flock.Run(60);
        var pids = _flock.Pids("web1");
        _flock.Invariant = () => Assert.Equal(pids, _flock.Pids("web1"));
        foreach (var names in new string[][] { ["cache", "db"], ["cache"], [], ["db"] })
        {
            _flock.Apply(ListWith(string.Join('\n', names.Select(name => $"uses {name}1 as {name}"))));
            _flock.Run(10);
            var specs = _flock
                .Nodes.SelectMany(node => node.Dean.Share!.Stored.Assignments)
                .Where(it => it.Assignment.Service == "web1")
                .ToList();
            Assert.All(specs, it => Assert.Equal(names, it.Spec.Uses.Select(use => use.Name)));
            Assert.Equal((4, 4), (specs.Count, _flock.State.Services.Single(service => service.Name == "web1").Ready));
            Assert.Single(_flock.Proctor.Intent.Jobs["job1"].Runs);
        }

        static string ListWith(string uses) =>
            $"run web1 x4 after job1 {{\nnetwork private\n{uses}\n}}\n"
            + $"once job1 {{\nexec \"/quit\"\nrerun on change\nnetwork private\n{uses}\n}}";
    }

    [Fact]
    public void Instances_with_stale_files_are_replaced_a_quarter_at_a_time()
    {
        _flock.Apply("run web1 x4 { file \"f\" from \"t\" }", "${all.db1}");
        _flock.RunUntil("done");
        _flock.Running("web1").ForEach(it => it.Status.Stale = true);
        _flock.Invariant = () => Assert.InRange(_flock.Serving("web1"), 4, 5);
        _flock.RunUntil(() => _flock.Running("web1").TrueForAll(it => !it.Status.Stale));
    }

    [Theory]
    [InlineData("file \"f\" from \"t\"", "each restart would cause the next: web1 -> web1")]
    [InlineData("file \"/etc/f\" from \"t\"", "needs a relative path")]
    [InlineData("volume data at \"/data\"", "give the program ${volume.data}")]
    [InlineData("image", "web1_1 is not an image")]
    [InlineData("user \"1000\"", "is not a container, so it can't have 'user'")]
    [InlineData("check image", "is not a container, so it can't have 'check image'")]
    public void A_list_that_could_not_work_is_refused(string setting, string reason) =>
        Assert.Contains(
            reason,
            new IntentSnapshot().FindConflict(
                AppliedList.Of(
                    new ListBody(SimulatedFlock.Body($"run web1 {{ {setting} }}"))
                    {
                        Templates = { ["t"] = "${all.web1}" },
                    }
                )
            ),
            StringComparison.Ordinal
        );

    [Fact]
    public void Nodes_without_crun_get_no_container_and_the_rule_says_so()
    {
        _flock.Apply("run web1");
        _flock.Update(SimulatedFlock.Build(2, ListFormat.ImageExec), arch: "x64");
        _flock.Run(10);
        Assert.Empty(_flock.Running("web1"));
        Assert.Equal(
            new RuleEffect { Rule = "a container needs crun, which is not installed", Removed = 4 },
            _flock.State.Services[0].Rules[0]
        );
    }

    [Fact]
    public void A_node_takes_a_command_and_its_input_only_from_an_operator_for_this_call_and_in_order()
    {
        using OperatorKey key = OperatorKey.Create(),
            viewer = OperatorKey.Create();
        var verifier = new CommandVerifier(new NodeId(0, 1), "a/b", signer =>
            signer == OperatorRoster.KeyOf(key.PublicKey) ? OperatorRole.Operate : OperatorRole.View
        );
        var command = new NodeCommand
        {
            NodeId = ByteString.CopyFrom(new NodeId(0, 1).ToArray()),
            Challenge = verifier.Challenge,
            Exec = "web1.0.1-1",
        };
        var input = new NodeCommand(command) { Sequence = 1, Input = ByteString.CopyFromUtf8("x") };
        Refuses(
            command.ToByteArray(),
            Sign(command, viewer),
            Sign(input, key),
            Sign(new(command) { Challenge = ByteString.Empty }, key),
            Sign(new(command) { NodeId = verifier.Challenge }, key)
        );
        Assert.Equal(command, verifier.Take(Sign(command, key)));
        Refuses(Sign(command, key), Sign(input, viewer), Sign(new(input) { Sequence = 2 }, key));
        Assert.Equal(input, verifier.Take(Sign(input, key)));

        static byte[] Sign(NodeCommand body, OperatorKey signer) =>
            SignedDocument.Sign(signer.Signer, CommandFormat.Kind, "a/b", body.ToByteArray());

        void Refuses(params byte[][] documents) =>
            Assert.All(documents, document => Assert.Throws<RpcException>(() => verifier.Take(document)));
    }
}
