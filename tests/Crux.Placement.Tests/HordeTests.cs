using Crux.Intent;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;
using Crux.Intent.Muster;
using Crux.Khan;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Crux.Node.Security;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests;

public sealed class HordeTests : IDisposable
{
    private readonly SimulatedFlock _flock = new(4);
    private readonly OperatorKey _key = OperatorKey.Create();

    public void Dispose() => _key.Dispose();

    [Fact]
    public void Hordes_overlap_or_own_their_nodes_and_follow_assigned_attributes()
    {
        Assign(1);
        Assign(2);
        Create("a", new() { Nodes = "label(web)" });
        Create("b", new() { Nodes = "all" });
        Create("c", new() { Nodes = "arch == \"x64\" or name == \"n4\"" });
        Array.ForEach(["", "a", "b", "c"], horde =>
            Apply(horde, horde == "a" ? "run web1 x(size(all))" : "run web1 on all")
        );
        Assert.Equal(["n1 n2 n3 n4", "n1 n2", "n1 n2 n3 n4", ""], Places());

        Create("a", new() { Nodes = "label(web)", ExclusiveSinceUnixMs = 1 });
        Assign(3);
        Assert.Equal(["n1 n2 n3 n4", "n1 n2 n3", "n1 n2 n3 n4", ""], Places());
        _flock.AllowStop("web1", "b--web1");
        Assert.Equal(["n4", "n1 n2 n3", "n4", ""], Places());

        List<string> Places()
        {
            _flock.Run(20);
            return [.. "web1 a--web1 b--web1 c--web1".Split(' ').Select(_flock.Where)];
        }
    }

    [Fact]
    public void Attributes_that_no_operator_signed_start_and_stop_nothing()
    {
        Assign(1);
        Create("a", new() { Nodes = "label(web)" });
        Apply("a", "run web1 on all");
        _flock.Run(20);
        var pids = _flock.Pids("a--web1");

        Assign(1, _key);
        Assign(2, _key);
        _flock.Run(60);
        Assert.Equal(pids, _flock.Pids("a--web1"));

        Assign(1);
        Assign(2);
        _flock.Run(20);
        Assert.Equal("n1 n2", _flock.Where("a--web1"));
    }

    [Fact]
    public void A_horde_that_lost_its_signer_keeps_its_programs_and_its_reservations()
    {
        Assign(1);
        Create("a", new() { Nodes = "label(web)" });
        Apply("a", "run web1 { port http = 80 }");
        _flock.Run(20);

        Assign(1, _key);
        Apply("", "run web1 on all { port http = 80 }");
        _flock.Run(20);

        Assert.Equal(("n1", "n2 n3 n4"), (_flock.Where("a--web1"), _flock.Where("web1")));
        Assert.Null(_flock.Proctor.Catalog.Services["a--web1"].Effective);
        Assert.Contains("a--web1_1", _flock.Proctor.Catalog.Stored.Select(it => it.Effective?.Instance));
    }

    [Fact]
    public void A_full_quota_stops_growth_but_no_update_and_no_running_instance()
    {
        Create("a", new() { Nodes = "all", Instances = 3 });
        Apply("a", "run web1 on all");
        _flock.Run(20);
        var pids = _flock.Pids("a--web1");
        Assert.Contains("quota", $"{_flock.State.Services[0].Rules}");

        _flock.Invariant = () => Assert.InRange(_flock.Serving("a--web1"), 3, 4);
        Create("a", new() { Nodes = "all", Instances = 2 });
        Apply("a", "run web1 on all { env A = \"b\" }");
        _flock.Run(120);
        Assert.Equal(3, _flock.Pids("a--web1").Except(pids).Count());
    }

    [Fact]
    public void The_quota_of_disk_counts_both_copies_of_each_volume_once()
    {
        const string List = """
            volume files copies 2 size 1GiB
            run a1 x2 { exec "/a"
              mount files shared
              volume own copies 2 size 2GiB }
            run b1 { exec "/b"
              disk 1GiB
              mount files }
            """;
        Create("a", new() { Nodes = "all", DiskBytes = 10L << 30 });
        _flock.Run(5);
        var body = new ListBody(SimulatedFlock.Body(List)) { Version = ListFormat.VersionFor("a"), Horde = "a" };

        var verdict = _flock.Preview(new() { List = body }).Admission;

        Assert.StartsWith("disk would be 11GiB", Assert.Single(verdict.Violations).Text);
    }

    [Fact]
    public void The_verdict_on_a_revert_counts_the_earlier_version()
    {
        Create("a", new() { Nodes = "all" });
        foreach (var memory in new[] { "64MiB", "16MiB" })
        {
            Apply("a", $"run web1 {{ memory {memory} }}");
            _flock.Run(60);
        }
        Create("a", new() { Nodes = "all", MemoryBytes = 32 << 20 });
        _flock.Run(5);

        var verdict = _flock.Preview(new() { Horde = "a", Revert = "a--web1" }).Admission;

        Assert.StartsWith("memory would be 64MiB", Assert.Single(verdict.Violations).Text);
    }

    [Theory]
    [InlineData("a", "deploy", "a", 1, null)]
    [InlineData("*", "admin", "a", 1, null)]
    [InlineData("a", "deploy", "a", 2, "not in the horde")]
    [InlineData("a", "publish", "a", 1, "no operator")]
    [InlineData("b", "admin", "a", 1, "no operator")]
    [InlineData("*", "admin", "", 1, "no operator")]
    [InlineData("*", "admin", "c", 1, "no horde")]
    public void A_dean_checks_the_scope_of_a_signature(
        string granted,
        string role,
        string horde,
        int node,
        string? refusal
    )
    {
        Assign(1);
        Create("a", new() { Nodes = "label(web)" });
        Grant(granted, role);
        Apply(horde, "run web1", _key);
        var (service, book) = (_flock.Proctor.Intent.Services.Single(), _flock.Proctor.Intent.Hordes);
        var offer = new Share
        {
            Assignments =
            {
                new Assignment
                {
                    List = service.List,
                    Service = service.Name,
                    Digest = service.Digest,
                },
            },
            Lists = { Document.BytesOf(service.Sources.List) },
            Hordes = { book.Entries },
        };

        var share = new DeanShare(new(), []).Take(offer, SimulatedFlock.SignaturesOn(_flock.Nodes[node - 1]))!;

        Assert.Contains(refusal ?? "accepted", share.Refused.SingleOrDefault().Reason ?? "accepted");
    }

    [Theory]
    [InlineData("containers", "image")]
    [InlineData("absolute-exec", "exec \"/bin/web\"")]
    [InlineData("absolute-exec", "check exec \"/bin/true\"")]
    [InlineData("fixed-ports", "port http = 80")]
    [InlineData("no-limits", "cpu 1")]
    [InlineData("host-network", "port http")]
    public void A_rule_allows_warns_or_denies(string rule, string setting)
    {
        var list = Body("a", $"run web1 {{ {setting} }}");
        list.Artifacts[0].Exec = setting == "image" ? ListFormat.ImageExec : "web";
        foreach (var mode in AdmissionRules.Modes)
        {
            Create("a", With(rule, mode));
            Assert.Equal(mode == "allow" ? [] : [(rule, mode == "deny")], Judge(list));
            Assert.Empty(Judge(Body("a", "run web1 {\n cpu 1\n memory 8MiB\n network private\n port http\n}")));
        }

        List<(string, bool)> Judge(ListBody body) =>
            [.. _flock.Preview(new() { List = body }).Admission.Violations.Select(it => (it.Rule, it.Denied))];
    }

    [Fact]
    public void A_later_rule_is_stored_where_earlier_releases_ignore_it()
    {
        var settings = With("host-network", "deny");
        settings.LaterRules["of-a-later-release"] = "deny";

        Assert.Empty(settings.Rules);
        Assert.Null(HordeFormat.FindProblem(new() { Horde = "a", Settings = settings }));
        Assert.Contains(
            "There is no rule",
            HordeFormat.FindProblem(new() { Horde = "a", Settings = With("host-net", "deny") })
        );
    }

    [Fact]
    public void The_doctor_warns_while_a_horde_that_shares_a_node_allows_its_network()
    {
        Assign(2);
        Create("a", new(With("host-network", "allow")) { Nodes = "label(web)" });
        Create("b", new() { Nodes = "not label(web)" });
        Assert.Empty(Warning());

        Create("b", With("host-network", "warn"));
        Assert.Matches("a and b share the node n2.* such a program: a, b.$", Warning());
        Create("b", With("host-network", "deny"));
        Assert.EndsWith("such a program: a.", Warning());
        Create("a", new() { Nodes = "label(web)", ExclusiveSinceUnixMs = 1 });
        Assert.Empty(Warning());
        Create("a", new() { Nodes = "all" });
        Assert.Empty(Warning());
        // A list from before the private default.
        Apply("a", "run web1");
        Assert.EndsWith("such a program: a.", Warning());

        string Warning()
        {
            _flock.Run(5);
            var request = new StateRequest
            {
                OnlySummary = true,
                IncludeTroubles = true,
                CheckHordes = true,
            };
            return StateView.Of(_flock.Proctor.Snapshot, request).Troubles.SingleOrDefault()?.Text ?? "";
        }
    }

    [Fact]
    public void What_needs_a_nodes_consent_is_denied_until_the_horde_allows_it()
    {
        var list = Body("a", "run web1 {\n mount \"/srv\"\n device \"/dev/dri\"\n capability NET_ADMIN\n}");
        list.Artifacts[0].Exec = ListFormat.ImageExec;
        Create("a", new() { Nodes = "all" });
        Assert.Equal(["mounts", "devices", "capabilities"], Denied());
        Create("a", With("mounts", "allow"));
        Assert.Equal(["devices", "capabilities"], Denied());

        List<string> Denied() =>
            [
                .. _flock
                    .Preview(new() { List = list })
                    .Admission.Violations.Where(it => it.Denied)
                    .Select(it => it.Rule),
            ];
    }

    [Fact]
    public void A_service_follows_only_the_publishers_of_its_own_horde()
    {
        Create("a", new() { Nodes = "all", Publishers = { [OperatorRoster.KeyOf(_key.PublicKey).ToString()] = "ci" } });
        Grant("*", "publish");
        Apply("a", "run web1 { follow }");
        foreach (
            var (horde, version, key) in new[] { ("a", 2, _key), ("a", 3, null), ("b", 4, _key), ("mill", 5, null) }
        )
            _flock.Write(
                $"{IntentKeys.Muster}{horde}/web1/web1_{version}",
                SimulatedFlock.Sign(
                    MusterRules.Kind,
                    new MusterRecord(SimulatedFlock.Build(version)) { Horde = horde },
                    key
                )
            );
        _flock.Run(20);

        Assert.Equal("a--web1_2", _flock.Running("a--web1").Single().Status.Instance);
    }

    [Theory]
    [InlineData("", "a/web a/job a--west/web")]
    [InlineData("b/web", "a/web a/job b/web a--west/web")]
    [InlineData("a/web", "a/web a--west/web")]
    [InlineData("a--west/job", "a/web a/job")]
    [InlineData("*/*", "a/web a/job b/web mill/web a--west/web")]
    public void A_horde_is_closed_to_others_until_a_rule_or_an_export_opens_it(string allowed, string expected)
    {
        static TrustParty Party(string text) => new(text.Split('/')[0], text.Split('/')[1]);
        var set = RuleSet.Empty.With(
            allowed.Length == 0 ? [] : [RuleChange.Add(new(TrustEffect.Allow, Party(allowed), Party("a/db1"), []))],
            out _
        )!;
        PeerAccess[] peers = [new("a--west", ["db1"], IsForeign: true), new("a--former", [], IsForeign: true)];

        var permitted = "a/web a/job b/web mill/web a--west/web a--former/web"
            .Split(' ')
            .Where(caller =>
                RuleQuestion.Ask(set, Party(caller), Party("a/db1_1"), "/db/Get", peers).Verdict.IsPermitted
            );

        Assert.Equal(expected, string.Join(' ', permitted));
    }

    [Fact]
    public void Any_set_is_read_or_explained_and_any_full_name_splits_as_it_was_joined()
    {
        var (random, words) = (
            new Random(1),
            "all not and or ( ) label nodes pool == < in [ ] , \"a\" \" 4 manifest.x \n \r # \uFEFF".Split(' ')
        );
        for (var round = 0; round < 5_000; round++)
        {
            var text = string.Join(' ', random.GetItems(words, random.Next(6)));
            if (NodeFilter.TryRead(text, out var filter, out var problem))
                Assert.True(
                    NodeFilter.TryRead($"not ({text}\n)", out var other, out _)
                        && filter.Matches(new Dictionary<string, string>())
                            != other.Matches(new Dictionary<string, string>()),
                    text
                );
            else
                Assert.NotEmpty(problem);
            var (horde, name) = (
                random.GetString("ab-1", random.Next(1, 5)),
                random.GetString("a-_.1", random.Next(6))
            );
            if (HordeNames.Holds(horde))
                Assert.Equal(
                    (horde, name),
                    (
                        HordeNames.HordeOf(HordeNames.Qualify(horde, name)),
                        HordeNames.LocalOf(HordeNames.Qualify(horde, name))
                    )
                );
        }
    }

    private static HordeSettings With(string rule, string mode)
    {
        var settings = new HordeSettings { Nodes = "all" };
        AdmissionRules.SetMode(settings, rule, mode);
        return settings;
    }

    private static ListBody Body(string horde, string text) =>
        new(SimulatedFlock.Body(text)) { Version = ListFormat.VersionFor(horde), Horde = horde };

    private void Apply(string horde, string text, OperatorKey? key = null) =>
        _flock.Write(
            IntentKeys.Lists + HordeNames.Qualify(horde, "shop"),
            SimulatedFlock.Sign(ListFormat.Kind, Body(horde, text), key)
        );

    private void Create(string horde, HordeSettings settings) => Write(new() { Horde = horde, Settings = settings });

    private void Grant(string horde, string role) =>
        Write(
            new()
            {
                Horde = horde,
                Grant = new()
                {
                    Name = "ci",
                    Role = role,
                    Key = OperatorRoster.KeyOf(_key.PublicKey).ToString(),
                },
            }
        );

    private void Assign(int node, OperatorKey? key = null) =>
        Write(
            new()
            {
                Node = new() { NodeId = _flock.Nodes[node - 1].Id.ToString(), Values = { ["web"] = "yes" } },
            },
            key
        );

    private void Write(HordeRecord record, OperatorKey? key = null) =>
        _flock.Write(HordeKeys.Of(record), SimulatedFlock.Sign(HordeFormat.Kind, record, key));
}
