using Crux.Machines.Flock;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Keys;
using Crux.Services.Operator;

namespace Crux.Cli.Tests;

/// <summary>Where two signs disagree: an old one and a new one, or one of the node that asks and one of the address.</summary>
public sealed class DoctorSecondCauseTests
{
    private static readonly ProbeResult Answered = new(ProbeOutcome.Answer, ProbeOutcome.Answer, null);
    private static readonly Instant Later = new(TimeSpan.TicksPerSecond);

    [Theory, InlineData("doctor"), InlineData("doctor 10.0.0.1"), InlineData("doctor node2"), InlineData("doctor 10.0.0.66")]
    public async Task A_node_that_was_denied_says_so_whomever_it_is_asked_about(string command)
    {
        await using var node = await StaticNode.StartAsync(it =>
            (it.Desk.Probe, it.Desk.Standing, it.Keys.Now) = (Answered, StaticDesk.Crowded, new KeyReport { Refused = "No.", IsDenied = true }));
        Assert.Equal("shut-out", await CodeAsync(node, command));
    }

    [Theory, InlineData(false, "wrong-secret"), InlineData(true, "cloned-identity")]
    public async Task Of_a_copy_and_another_secret_at_one_address_the_later_counts(bool isCopyLater, string code)
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Crowded with
        {
            Clones = [new(new CloneSeen(StaticNode.Id(2), "node2", StaticNode.At(2), StaticNode.At(7)), isCopyLater ? Later : Instant.Zero)],
            Unread = [new(StaticNode.At(7), 12, RejectReason.ForeignFlock, isCopyLater ? Instant.Zero : Later)],
        });
        Assert.Equal(code, await CodeAsync(node, "doctor 10.0.0.7"));
    }

    [Theory, InlineData(false, "wrong-secret"), InlineData(true, "wrong-name")]
    public async Task Who_had_another_name_may_have_another_secret_now(bool isNamed, string code)
    {
        await using var node = await StaticNode.StartAsync(it =>
            it.Desk.Standing = StaticDesk.Crowded with { Unread = [new(StaticNode.At(9), 12, RejectReason.ForeignFlock, Later) { IsNamed = isNamed }] });
        Assert.Equal(code, await CodeAsync(node, "doctor 10.0.0.9"));
    }

    [Fact]
    public async Task Of_two_ids_at_one_address_the_one_that_still_asks_is_to_be_approved_and_none_once_it_has_stopped()
    {
        await using var node = await StaticNode.StartAsync(it => (it.Desk.Probe, it.Keys.Now) = (Answered, new KeyReport
        {
            Pending = [new(StaticNode.Id(65), "newcomer", StaticNode.At(66), default, default), new(StaticNode.Id(66), "newcomer", StaticNode.At(66), Later, Later)],
        }));
        Assert.Contains($"approve {StaticNode.Id(66)}", (await node.RunAsync("doctor", "newcomer", "--json")).Out, StringComparison.Ordinal);
        node.Desk.Probe = new(ProbeOutcome.Refused, ProbeOutcome.Refused, null);
        Assert.Equal("not-running", await CodeAsync(node, "doctor newcomer"));
    }

    [Theory, InlineData(3, "members"), InlineData(40, "wrong-secret")]
    public async Task What_a_members_doctor_asked_before_its_cure_is_no_sign_but_a_second_node_there_is(int count, string code)
    {
        await using var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Crowded with
        {
            Foreigners = [],
            Unread = [new(StaticNode.At(2).WithPort(41_000), count, RejectReason.ForeignFlock, Later), new(StaticNode.At(2), 12, RejectReason.ForeignFlock, Later)],
        });
        Assert.Equal(code, await CodeAsync(node, "doctor"));
    }

    private static async Task<string?> CodeAsync(StaticNode node, string command) =>
        (await node.RunAsync([.. command.Split(' '), "--json"])).Json.GetProperty("findings")[0].GetProperty("code").GetString();
}
