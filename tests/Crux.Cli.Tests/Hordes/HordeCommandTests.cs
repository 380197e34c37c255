using Crux.Cli.Tests.Manifests;
using Crux.Hordes;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Operations;
using Crux.Operations.Hordes;
using Crux.Protos.Apps;
using Grpc.Core;

namespace Crux.Cli.Tests.Hordes;

public sealed class HordeCommandTests(HordeFlock flock) : IClassFixture<HordeFlock>
{
    private string Believe => $"--believe {OperatorRoster.KeyOf(flock.Flock.Key.PublicKey)}";

    [Theory]
    [InlineData("create Shop --nodes all", "lower-case", ExitCode.Usage)]
    [InlineData("create a--b --nodes all", "single dashes", ExitCode.Usage)]
    [InlineData("create mill --nodes all", "flock's own group", ExitCode.Refused)]
    [InlineData("create a --nodes pool=\"x\"", "Write '=='", ExitCode.Usage)]
    [InlineData("create a --nodes edge", "label(edge)", ExitCode.Usage)]
    [InlineData("create a --nodes nodes(db1)", "can't depend on a service", ExitCode.Usage)]
    [InlineData("create a --nodes all --memory 12", "with a unit", ExitCode.Usage)]
    [InlineData("create a --nodes all --cpu many", "number of cores", ExitCode.Usage)]
    [InlineData("create a --nodes all --deny docker", "containers", ExitCode.Usage)]
    [InlineData("set nowhere --cpu 1", "no horde 'nowhere'", ExitCode.No)]
    [InlineData("show nowhere", "no horde 'nowhere'", ExitCode.Refused)]
    [InlineData("delete nowhere", "no horde 'nowhere'", ExitCode.Refused)]
    [InlineData("list --horde a", "whole flock", ExitCode.Usage)]
    [InlineData("peer list", "--horde", ExitCode.Usage)]
    public Task Bad_input_is_explained(string line, string part, int code) => RunAsync($"horde {line}", part, code);

    [Theory]
    [InlineData("delete", "")]
    [InlineData("restart", "")]
    [InlineData("update", "")]
    [InlineData("update revert", "")]
    [InlineData("manifest set", " a=b")]
    [InlineData("secret set", " password")]
    public Task A_change_by_full_name_is_refused_because_the_audit_would_miss_it(string command, string rest) =>
        flock.Root.RunAsync(
            $"{command} shop--web1{rest}",
            $"crux {command} web1 --horde shop",
            ExitCode.Usage,
            input: "horse"
        );

    [Fact]
    public async Task Only_an_operators_attribute_brings_a_node_into_a_horde()
    {
        await RunAsync("node set pool=gold");
        await RunAsync("horde create gold --nodes pool==\"gold\"", "No node matches");
        await RunAsync("node assign n1 pool=gold", "name=n1 pool=gold");
        await RunAsync("horde list", "gold");
        await RunAsync("horde show gold --json", "\"nodes\":[\"n1\"]");
        await RunAsync("node assign n1 --unset pool");
        await RunAsync("horde show gold", "No node matches");
    }

    [Fact]
    public async Task Plan_names_the_missing_headroom_and_concurrent_lists_never_exceed_the_quota()
    {
        await RunAsync("horde create small --nodes label(none) --cpu 2.5");
        var lists = Enumerable
            .Range(1, 6)
            .Select(n => flock.Write($"q{n}.khan", $"run web{n} x2 {{\n exec \"/bin/true\"\n cpu 0.5\n}}"))
            .ToList();
        await RunAsync($"plan {lists[0]} --horde small", "The horde admits", ExitCode.No);

        var applied = await Task.WhenAll(
            lists.Select(list =>
                Transcript.OfAsync(
                    "apply",
                    list,
                    "--horde",
                    "small",
                    "--socket",
                    flock.Flock[1].SocketPath,
                    "--operator-key",
                    flock.Flock.KeyPath,
                    "--timeout",
                    "90s"
                )
            )
        );

        Assert.Equal(
            (2, 4),
            (
                applied.Count(it => it.Code == ExitCode.Ok),
                applied.Count(it => it.Error.Contains("cpu would be 3, which is 0.5 above the quota"))
            )
        );
        var refused = lists[Array.FindIndex(applied, it => it.Code != ExitCode.Ok)];
        Assert.Matches(
            "cpu +2.5 +2 -> 3 +-0.5",
            (await RunAsync($"plan {refused} --horde small", "The horde denies", ExitCode.No)).Out
        );
        await RunAsync("horde set small --warn over-quota");
        await RunAsync($"apply {refused} --horde small", "warns: cpu would be 3");
    }

    [Fact]
    public async Task A_horde_demands_private_networks_and_the_doctor_warns_of_one_that_does_not()
    {
        await RunAsync("horde create closed --nodes all");
        await RunAsync("horde create open --nodes all --allow host-network");

        var metadata = flock.Write(
            "cloud.khan",
            "run web1 x0 {\n exec \"/bin/true\"\n network private\n outbound link-local\n}"
        );
        await RunAsync($"apply {metadata} --horde closed", "(link-local)", ExitCode.Refused);
        var list = flock.Write("host.khan", "run web1 x0 {\n exec \"/bin/true\"\n network host\n}");
        await RunAsync($"apply {list} --horde closed", "shares its node's network", ExitCode.Refused);
        await RunAsync($"plan {list} --horde closed", "host-network", ExitCode.No);
        await RunAsync("doctor --json", "hordes-share-network", ExitCode.No);
    }

    [Fact]
    public async Task A_permission_to_read_secrets_counts_only_in_its_horde()
    {
        await RunAsync("horde create lend --nodes label(none)");
        var list = flock.Write(
            "reader.khan",
            "run reader1 x0 {\n exec \"/bin/true\"\n env A = \"${secret.owner1/key}\"\n}"
        );
        await RunAsync("secret allow owner1 --service reader1");
        await RunAsync("secret allow owner1 --service lend--reader1", "same horde", ExitCode.Usage);
        await RunAsync($"apply {list} --horde lend", "'crux secret allow owner1 --service reader1'", ExitCode.Refused);

        await RunAsync("secret allow owner1 --service reader1 --horde lend");
        await flock.Root.RunAsync("secret set owner1 key --horde lend", "version 2", input: "horse");
        await RunAsync($"apply {list} --horde lend");
        await RunAsync(
            "secret allow owner1 --service reader1 --remove --horde lend",
            "reader1 still reads",
            ExitCode.Refused
        );
        await RunAsync("manifest get owner1 --horde lend --json", "\"allowedServices\":[\"reader1\"]");
    }

    [Fact]
    public async Task The_rules_for_group_info_name_an_application_by_its_horde()
    {
        await RunAsync("horde create apps --nodes all");
        using var node = await NodeConnection.OpenAsync(
            flock.Flock[1].SocketPath,
            OperatorShell.Limit,
            TestContext.Current.CancellationToken
        );
        var (info, request) = (
            new GroupInfo.GroupInfoClient(node.Invoker),
            new ReadRequest { Name = "web1_1", Key = "motd" }
        );
        var options = new CallOptions(
            [new(HordeNames.Header, "apps")],
            DateTime.UtcNow + OperatorShell.Limit,
            TestContext.Current.CancellationToken
        );
        await RunAsync("trust allow apps/web1 group-info");
        using var watch = info.Watch(request, options);
        Assert.True(await watch.ResponseStream.MoveNext(options.CancellationToken));
        await info.PutAsync(new WriteRequest { Name = "web1_1", Key = "motd" }, options);
        Assert.True(await watch.ResponseStream.MoveNext(options.CancellationToken));
        var stranger = await Assert.ThrowsAsync<RpcException>(() =>
            info.GetAsync(new ReadRequest { Name = "job1_1", Key = "motd" }, options).ResponseAsync
        );
        Assert.Contains("crux trust allow apps/job1 group-info", stranger.Message);

        await RunAsync("trust deny apps/web1 group-info");

        Assert.Equal(
            StatusCode.PermissionDenied,
            (
                await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext(options.CancellationToken))
            ).StatusCode
        );
    }

    [Fact]
    public async Task Each_role_does_its_part_and_the_audit_has_all_of_it()
    {
        await RunAsync("horde create shop --nodes label(none)");
        var admin = await flock.GrantAsync("ada", "admin", "--horde shop") + " --horde shop";
        var (ci, deployer) = (
            await flock.GrantAsync("ci", "publish", admin) + " --horde shop",
            await flock.GrantAsync("dan", "deploy", admin) + " --horde shop"
        );
        var viewer = await flock.GrantAsync("vic", "view", "--all-hordes") + " --horde shop";
        var (program, list) = (flock.Write("web.sh", "#!/bin/sh\n"), flock.Write("front.khan", "run web1"));

        await RunAsync($"publish {program} --as web1_1 {ci}", "Published web1_1");
        await RunAsync($"ps {ci}", "needs the role view", ExitCode.Refused);
        await RunAsync($"apply {list} {ci}", "needs the role deploy", ExitCode.Refused);
        await RunAsync(
            $"apply {list} --horde shop --operator-key {flock.At("ci.operator")}",
            "The list is refused",
            ExitCode.Refused
        );
        await RunAsync($"publish {program} --as web1_2 {viewer}", "needs the role publish", ExitCode.Refused);
        await RunAsync($"apply {list} {deployer} {Believe}", "Applied the list 'front'");
        await flock.Root.RunAsync($"secret set web1 password {deployer}", input: "horse");
        await RunAsync("manifest set web1 mode=blue --horde shop", "version 2");
        await RunAsync($"manifest history web1 {viewer}", "by dan");
        await RunAsync("manifest get web1", "has no manifest", ExitCode.No);
        Assert.Matches("\nfront +\\d+ +dan +web1_1", (await RunAsync($"lists {viewer}")).Out);
        foreach (
            var line in new[]
            {
                "ps",
                "muster",
                "services",
                "events",
                "top",
                "calls",
                "jobs",
                "volume ls",
                "files ls",
                "manifest list",
                "update status",
                "horde show",
                "horde operator list",
            }
        )
            Assert.DoesNotContain("shop--", (await RunAsync($"{line} {viewer}")).Out);
        await RunAsync($"horde operator add dan --role admin {admin}", "role trust", ExitCode.Refused);
        await RunAsync(
            $"horde set shop --cpu 99 --operator-key {flock.At("ada.operator")} {Believe}",
            "role trust",
            ExitCode.Refused
        );

        await RunAsync("horde set shop --publishers ci");
        await RunAsync($"publish {program} --as web1_2 {deployer}");
        await RunAsync(
            $"update web1 {deployer}",
            "'web1' runs a program that was not published by ci",
            ExitCode.Refused
        );
        await RunAsync($"update web1 --to web1_1 {deployer}");
        Assert.Matches(
            "(?s)root +add operator ada.*ada +add operator ci.*ci +publish web1_1.*dan +apply front.*dan +secret set web1",
            (await RunAsync($"audit {viewer}")).Out
        );

        // What an admin gave ends with the admin.
        await RunAsync("horde operator remove ada --horde shop");
        await RunAsync($"ps {deployer}", "does not accept this operator key", ExitCode.Refused);
        await RunAsync("horde delete shop", "the list 'front', which runs web1", ExitCode.Refused);
        await RunAsync("delete front --horde shop");
        await RunAsync("horde delete shop");
        await RunAsync("horde create shop --nodes all");
        await RunAsync("manifest list --horde shop", "No manifests");
        await RunAsync("muster --horde shop", "Nothing is published");
        await RunAsync("audit", "delete the horde");
    }

    [Fact]
    public async Task A_hordes_key_is_sent_to_the_horde_option_only_by_a_command_that_takes_it()
    {
        await RunAsync("horde create yard --nodes all");
        var key = await flock.GrantAsync("yan", "deploy", "--horde yard");

        await RunAsync($"ps {key}", "--horde", ExitCode.Refused);
        var drain = await RunAsync($"node drain n1 {key}", "needs a key of the whole flock", ExitCode.Refused);

        Assert.DoesNotContain("--horde", drain.Error);
    }

    [Fact]
    public async Task A_key_that_may_only_view_is_told_its_role_and_not_asked_to_believe()
    {
        await RunAsync("horde create seen --nodes all");
        var ofHorde = await flock.GrantAsync("val", "view", "--horde seen");
        await RunAsync($"operator key vera --out {flock.Flock.Folder}");
        await RunAsync($"operator add vera --role view --key {flock.At("vera.operator.pub")}");
        var list = flock.Write("seen.khan", "run seen1 x0 { exec \"/bin/true\" }");

        foreach (
            var (horde, key) in new[] { ("seen", ofHorde), ("mill", $"--operator-key {flock.At("vera.operator")}") }
        )
        {
            await RunAsync($"apply {list} --horde {horde}");
            await RunAsync($"manifest set seen1 a=b --horde {horde}");
            await RunAsync($"publish {flock.Write("seen.sh", "#!/bin/sh\n")} --as seen2_1 --horde {horde}");
            foreach (
                var line in new[]
                {
                    "scale seen1 2",
                    "manifest set seen1 a=c",
                    $"apply {flock.Write("two.khan", "run seen2 x0")}",
                }
            )
                await RunAsync($"{line} --horde {horde} {key}", "This key has the role view", ExitCode.Refused);
            // A preview is open to that role, and still rests on the node's word.
            await RunAsync($"scale seen1 0 --dry-run --horde {horde} {key}", Believe, ExitCode.Refused);
            await RunAsync($"scale seen1 0 --dry-run --horde {horde} {key} {Believe}");
        }
    }

    [Fact]
    public async Task An_invitation_works_once_and_expires_and_opens_only_what_is_exported()
    {
        await Task.WhenAll("east west north".Split(' ').Select(horde => RunAsync($"horde create {horde} --nodes all")));
        await RunAsync($"horde peer invite west --expires 1ms --out {flock.At("old")} --horde east");
        await RunAsync($"horde peer accept east {flock.At("old")} --horde west", "expired", ExitCode.Refused);
        var extended = InvitationFile.Format(
            new(InvitationFile.Parse(File.ReadAllText(flock.At("old")))) { ExpiresUnixMs = long.MaxValue }
        );
        await flock.Root.RunAsync("horde peer accept east - --horde west", "expired", ExitCode.Refused, extended);
        await RunAsync("trust why west/web1 east/db1", code: ExitCode.No);

        await RunAsync($"horde peer invite west --export db1 --out {flock.At("new")} --horde east");
        await flock.Root.RunAsync(
            "horde peer accept east - --horde west",
            "is now the peer",
            input: "\uFEFF " + File.ReadAllText(flock.At("new")).Insert(70, "\r\n")
        );
        await RunAsync($"horde peer accept east {flock.At("new")} --horde north", "works only once", ExitCode.Refused);
        Assert.Matches(
            "east +connected +tests/mill +east +none +db1",
            (await RunAsync("horde peer list --horde west")).Out
        );
        await RunAsync("trust why west/web1 east/db1");
        await RunAsync("trust why west/web1 east/vault1", code: ExitCode.No);
        await RunAsync("horde delete east", "the peer 'west'", ExitCode.Refused);

        await RunAsync("horde peer remove east --horde west");
        await RunAsync("horde peer list --horde east", "ended");
        await RunAsync("trust why west/web1 east/db1", code: ExitCode.No);
    }

    [Fact]
    public void A_damaged_invitation_is_never_read_as_another()
    {
        var (invitation, random) = (
            new Invitation
            {
                Inviter = new() { Horde = "east", Nodes = { new PeerNode { Address = "127.0.0.1:23123" } } },
                ExpiresUnixMs = 7,
            },
            new Random(1)
        );
        var text = InvitationFile.Format(invitation);
        Assert.Equal(invitation, InvitationFile.Parse(text));
        foreach (var at in Enumerable.Range(0, 2_000).Select(_ => random.Next(text.Length)))
            Assert.Equal(
                invitation,
                InvitationFile.Parse(
                    text[..at] + (char)random.Next(128) + text[Math.Min(text.Length, at + random.Next(6))..]
                ) ?? invitation
            );
    }

    private Task<Transcript> RunAsync(string line, string part = "", int code = ExitCode.Ok) =>
        flock.Root.RunAsync(line, part, code);
}
