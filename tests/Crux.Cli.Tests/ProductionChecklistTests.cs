using Crux.Backups;
using Crux.Ingress;
using Crux.Operations.Alerts;
using Crux.Operations.Flock;
using Crux.Operations.Ingress;
using Crux.Operations.Lists;
using Crux.Scheduling;

namespace Crux.Cli.Tests;

public sealed class ProductionChecklistTests
{
    private static readonly ReceiverJson Phone = new("phone", "ntfy", null, [], [], null, "2027-01-01T00:00:00Z", null);

    private static readonly ProductionFacts Ready = new(
        IsOnNode: true,
        RootKeyPath: null,
        NeedsApproval: true,
        Backups(),
        [Phone],
        LossesWith(new() { Holders = { "n1" }, Standbys = { "n2" } })
    );

    private static readonly Dictionary<string, (string Code, ProductionFacts Facts)> Faults = new()
    {
        ["a volume with one copy"] = (
            "machines",
            Ready with
            {
                Losses = new(false, 3, [new("n1", [new("service", "db1", "its volume is there")], 0)], 0),
            }
        ),
        ["a shared address that no node holds"] = ("machines", Ready with { Losses = LossesWith(new()) }),
        ["a shared address without a standby"] = (
            "machines",
            Ready with
            {
                Losses = LossesWith(new() { Holders = { "n1" } }),
            }
        ),
        ["a first backup that is still to come"] = ("backups", Ready with { Backups = Backups("pending") }),
        ["a volume that nothing schedules"] = ("backups", Ready with { Backups = Backups("unscheduled") }),
        ["a mount in no snapshot"] = (
            "backups",
            Ready with
            {
                Backups = new(Backups()) { Unprotected = { new UnprotectedMount { Path = "/srv" } } },
            }
        ),
        ["volumes that were only verified"] = (
            "restore",
            Ready with
            {
                Backups = new(Backups()) { RestoredUnixMs = 0, VerifiedUnixMs = 1 },
            }
        ),
        ["an untested receiver"] = ("alerts", Ready with { Receivers = [Phone with { LastDelivered = null }] }),
        ["a failing receiver"] = ("alerts", Ready with { Receivers = [Phone with { Failure = "404" }] }),
        ["a muted receiver"] = ("alerts", Ready with { Receivers = [Phone with { MutedUntil = "tomorrow" }] }),
        ["a receiver of one list"] = ("alerts", Ready with { Receivers = [Phone with { Lists = ["shop"] }] }),
        ["open admission"] = ("admission", Ready with { NeedsApproval = false }),
        ["the key on a node"] = ("root-key", Ready with { RootKeyPath = "default.operator" }),
    };

    public static TheoryData<string> FaultNames => [.. Faults.Keys];

    [Fact]
    public void A_flock_that_is_ready_has_nothing_to_do() =>
        Assert.All(ProductionChecklist.Judge(Ready), finding => Assert.Equal("", finding.Remedy));

    [Theory]
    [MemberData(nameof(FaultNames))]
    public void Each_fault_is_the_only_trouble_and_has_a_remedy(string fault)
    {
        var finding = Assert.Single(ProductionChecklist.Judge(Faults[fault].Facts), finding => finding.Trouble);

        Assert.Equal($"production-{Faults[fault].Code}", finding.Code);
        Assert.NotEmpty(finding.Remedy);
    }

    [Fact]
    public void The_root_key_on_the_operators_own_machine_is_no_trouble_and_no_proof()
    {
        var finding = ProductionChecklist.Judge(Ready with { IsOnNode = false, RootKeyPath = "root.operator" })[^1];

        Assert.False(finding.Trouble);
        Assert.NotEmpty(finding.Remedy);
    }

    private static BackupState Backups(string state = "ok") =>
        new()
        {
            Target = new(),
            RestoredUnixMs = 1,
            Parts =
            {
                new PartState
                {
                    Subject = "db1.0",
                    State = state,
                    Volumes = { "data" },
                },
            },
        };

    private static LossesJson LossesWith(SharedAddress address)
    {
        var reply = new PreviewReply { Nodes = 3 };
        AddressLosses.AddToSurvey(reply, [address]);
        return LossesJson.Of(reply);
    }
}
