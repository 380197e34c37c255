using System.Text.RegularExpressions;
using Crux.Machines.Flock;
using Crux.Operations;

namespace Crux.Cli.Tests;

/// <summary>The status sent to a doctor who found nothing.</summary>
public sealed class StrayDatagramTests
{
    private const int Many = 500;

    private static readonly NetAddress Sender = StaticNode.At(66);

    // Another secret is for 'fulcrum check'.
    public static TheoryData<RejectReason> Reasons => [.. Enum.GetValues<RejectReason>().Where(reason => reason != RejectReason.ForeignFlock)];

    [Theory, MemberData(nameof(Reasons))]
    public async Task The_command_that_the_status_names_tells_of_the_sender(RejectReason why)
    {
        await using var node = await HearingAsync(why, Many);
        var warning = Assert.Single((await node.RunAsync("status", "--json")).Json.GetProperty("warnings").EnumerateArray()).GetString()!;

        var doctor = await node.RunAsync(Regex.Match(warning, "See 'crux (.+)'").Groups[1].Value.Split(' '));

        Assert.Equal(ExitCode.No, doctor.Code);
        Assert.Contains(Sender.ToString(), doctor.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Who_sends_a_few_bytes_is_not_said_to_have_the_secret()
    {
        await using var node = await HearingAsync(RejectReason.Length, sent: 1);
        Assert.Equal("garbage", (await node.RunAsync("doctor", Sender.ToString(), "--json")).Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Theory, InlineData(RejectReason.Length), InlineData(RejectReason.Version)]
    public async Task Garbage_from_another_port_of_a_machine_is_not_taken_for_its_node(RejectReason why)
    {
        await using var node = await HearingAsync(why, sent: 1);
        Assert.Equal("silent", (await node.RunAsync("doctor", Sender.WithPort(24000).ToString(), "--json")).Json.GetProperty("findings")[0].GetProperty("code").GetString());
    }

    [Theory, InlineData(30, 30, 1), InlineData(1, Many, 1), InlineData(Many, Many, 121)]
    public async Task Garbage_that_is_little_or_over_is_no_trouble(long sent, ulong rejected, int secondsAgo)
    {
        await using var node = await HearingAsync(RejectReason.Length, sent, rejected, secondsAgo);
        Assert.Equal("members", Assert.Single((await node.RunAsync("doctor", "--json")).Json.GetProperty("findings").EnumerateArray()).GetProperty("code").GetString());
        Assert.Empty((await node.RunAsync("status", "--json")).Json.GetProperty("warnings").EnumerateArray());
    }

    private static async Task<StaticNode> HearingAsync(RejectReason why, long sent, ulong rejected = Many, int secondsAgo = 1)
    {
        var node = await StaticNode.StartAsync(it => it.Desk.Standing = StaticDesk.Crowded with
        {
            Foreigners = [],
            Unread = [new(Sender, sent, why, Instant.Zero)],
            ReadAt = Instant.Zero + TimeSpan.FromSeconds(secondsAgo),
        });
        node.Traffic.Now.DatagramsReceived += 1_000;
        node.Traffic.Now.DatagramsRejected += rejected;
        return node;
    }
}
