using Crux.Contracts.Instances;
using Crux.Intent.Lists;
using Crux.Placement.Commands;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Changes;
using Google.Protobuf;

namespace Crux.Placement.Tests;

/// <summary>Where a command of <c>crux exec --fresh</c> runs, and what it gets.</summary>
public sealed class OneOffTests
{
    private readonly SimulatedFlock _flock = new(3);

    [Fact]
    public void It_runs_where_the_data_is_also_at_a_count_of_0_and_nowhere_else()
    {
        _flock.Apply("run db1 where name == \"n3\" { exec \"/db\"\n volume data }");
        _flock.RunUntil(() => _flock.Serving("db1") == 1);
        _flock.Apply("run db1 x0 { exec \"/db\"\n volume data }");
        _flock.RunUntil(() => _flock.Running("db1").Count == 0);

        Assert.Equal("n3 0", Choose("db1"));
        Assert.Contains("binds it to n3", Refusal("db1", node: "n1"));
        _flock.Nodes[2].PowerOff();
        _flock.Run(30);
        Assert.Contains("binds it to n3", Refusal("db1"));
    }

    [Fact]
    public void It_runs_where_the_named_volumes_of_its_service_are()
    {
        const string Tool = "volume data\nrun tool1 x0 { exec \"/tool\"\n mount data }\n";
        _flock.Nodes.ForEach(node => node.Attributes[NodeNeeds.CurrentLauncher] = "yes");
        _flock.Apply(Tool + "run db1 where name == \"n3\" { exec \"/db\"\n mount data }");
        _flock.RunUntil(() => _flock.Serving("db1") == 1);

        Assert.Equal("n3 0", Choose("tool1"));
        Assert.Contains("the volume", Refusal("tool1", node: "n1"));
    }

    [Fact]
    public void Without_storage_it_runs_beside_an_instance_or_where_the_rules_allow_one()
    {
        _flock.Apply(
            """
            run web1 x2 where name != "n1" apart node { exec "/web" }
            run tool1 x0 where name == "n2" { exec "/tool" }
            once job1 where name == "n3" { exec "/job" }
            """
        );
        _flock.RunUntil(() => _flock.Serving("web1") == 2);
        var second = _flock.Running("web1").Single(it => it.Status.Index == 1).Node.Name;

        Assert.Equal($"{second} 1", Choose("web1", index: 1));
        Assert.Equal($"{second} 1", Choose("web1", node: second));
        Assert.Equal("n2 0", Choose("tool1"));
        Assert.Equal("n3 0", Choose("job1"));
        Assert.Contains("name == \"n2\"", Refusal("tool1", node: "n1"));
        Assert.Contains("There is no instance web1.2", Refusal("web1", index: 2));
        Assert.Contains("No applied list runs", Refusal("none1"));
    }

    [Theory]
    [InlineData("args \"postgres\"", true, "")]
    [InlineData("exec \"postgres\" \"-D\" \"/data\"", false, "")]
    [InlineData("entrypoint \"/wait\" \"--\"\n args \"postgres\"", true, "/wait --")]
    [InlineData("args \"postgres\"\n entrypoint \"/wait\"", true, "/wait")]
    public void Its_spec_has_the_entry_point_and_never_the_services_own_command(string lines, bool has, string kept)
    {
        var service = Container(lines);

        var spec = OneOffSpec.Of(service, index: 0, user: "", "abc");

        Assert.Contains("postgres", TextOf(service.SpecFor("db1.0", 0).Command));
        Assert.Equal((has, kept), (OneOffSpec.HasEntrypoint(service), TextOf(spec.Command)));
    }

    [Fact]
    public void It_has_no_port_no_check_and_no_lease_and_only_borrows_the_volumes()
    {
        var service = Container(
            """
            network private
            port sql = 5432 publish 5432
            check tcp on sql
            exclusive
            join main as db
            host "db"
            volume data at "/data"
            env PGPORT = "${port.sql}"
            """
        );

        var spec = OneOffSpec.Of(service, index: 0, user: "5:6", "abc");

        Assert.Null(Launcher.Launching.SpecRules.FindProblem(spec));
        Assert.Equal((0, null, false, "5:6"), (spec.Ports.Count, spec.Check, spec.Exclusive, spec.Container.User));
        Assert.Equal("5432 5432", TextOf(spec.Environment.Select(variable => variable.Value)));
        Assert.Equal("db1.0.data", Assert.Single(spec.WrittenVolumes).ToString());
        Assert.Empty(spec.Hosts);
        Assert.False(spec.HasUserOfVolumes);
    }

    [Fact]
    public void A_node_reads_secrets_only_for_a_recent_command_that_names_it_and_only_for_a_minute()
    {
        const long Now = 1_000_000_000;
        var (loans, named, other) = (new SecretLoans(), _flock.Nodes[0].Id, _flock.Nodes[1].Id);
        var command = new NodeCommand
        {
            NodeId = ByteString.CopyFrom(named.ToArray()),
            OneOff = new() { Service = "db1", UnixMs = Now },
        };

        Assert.False(loans.TryAdd(command, other, Now));
        Assert.False(loans.TryAdd(command, named, Now + 180_000));
        Assert.False(loans.TryAdd(new(command) { Exec = "db1.0.1.1" }, named, Now));
        Assert.False(loans.Has(named, "db1", Now));
        Assert.True(loans.TryAdd(command, named, Now));

        Assert.True(loans.Has(named, "db1", Now + 59_000));
        Assert.False(loans.Has(named, "db1", Now + 61_000));
        Assert.False(loans.Has(named, "web1", Now) || loans.Has(other, "db1", Now));
    }

    [Fact]
    public void The_role_view_learns_the_verb_and_the_target_of_a_command_and_nothing_else()
    {
        (NodeCommand Command, string Shown)[] cases =
        [
            (
                new()
                {
                    Exec = "a.0",
                    User = "hush",
                    Arguments = { "hush" },
                },
                "exec a.0"
            ),
            (
                new()
                {
                    OneOff = new() { Service = "a" },
                    Arguments = { "hush" },
                },
                "exec --fresh a.0"
            ),
            (
                new()
                {
                    Exec = "a.0",
                    Copy = new() { Path = "hush" },
                },
                "cp from a.0"
            ),
            (
                new()
                {
                    Exec = "a.0",
                    Copy = new() { Path = "hush", Inward = true },
                },
                "cp to a.0"
            ),
        ];
        foreach (var (command, shown) in cases)
        {
            var whole = string.Join(' ', [CommandFormat.Describe(command), .. CommandFormat.ArgumentsOf(command)]);

            Assert.Contains("hush", whole);
            Assert.Equal(shown, CommandFormat.Describe(command));
            Assert.Equal($"{shown} {CommandFormat.HiddenArguments}", CommandFormat.HideArguments(whole));
        }
    }

    private static ListedService Container(string lines)
    {
        var body = SimulatedFlock.Body($"run db1 {{\n image \"postgres\"\n {lines}\n}}");
        body.Artifacts.Clear();
        body.Artifacts.Add(
            new Intent.ListArtifact
            {
                Instance = "db1_0",
                Exec = ListFormat.ImageExec,
                Checksum = $"sha256:{new string('a', 64)}",
            }
        );
        body.Version = ListFormat.VersionOf(body);
        var list = AppliedList.Of(body);
        Assert.Null(list.Problem);
        return list.Services.Single();
    }

    private static string TextOf(IEnumerable<Template> templates) =>
        string.Join(' ', templates.Select(template => string.Concat(template.Parts.Select(part => part.Literal))));

    private string Choose(string service, int? index = null, string node = "")
    {
        var slot = new OneOffChoice(_flock.Proctor.Snapshot.Situation, index, node).Choose(service);
        return $"{_flock.Nodes.Single(it => it.Id == slot.Node).Name} {slot.Index}";
    }

    private string Refusal(string service, int? index = null, string node = "") =>
        Assert.Throws<RefusalException>(() => Choose(service, index, node)).Message;
}
