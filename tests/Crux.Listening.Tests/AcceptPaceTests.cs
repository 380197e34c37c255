using System.Net;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Listening.Tests;

/// <summary>One address that kept connecting had most turns of a busy node, and members waited nearly a minute.</summary>
public sealed class AcceptPaceTests
{
    private static readonly IPEndPoint Port = IPEndPoint.Parse("10.0.0.1:23123");
    private static readonly NetAddress Member = NetAddress.V4(0x0A000002, 4000);
    private static readonly NetAddress Stranger = NetAddress.V4(0x0A000042, 4000);

    private readonly FakeTimeProvider _time = new();
    private readonly HandshakeGuard _guard;

    public AcceptPaceTests() => _guard = new(_time, () => TimeSpan.Zero);

    [Fact]
    public async Task Strangers_share_the_turn_of_the_member_behind_them_and_members_share_none()
    {
        FailTooOften();
        Assert.Equal(1, await TurnsOfAsync(Stranger, Stranger, Member));
        Assert.Equal(3, await TurnsOfAsync(Stranger, Member, Member, Member));
    }

    [Theory, InlineData(AcceptPace.MaxPerTurn, 1), InlineData(AcceptPace.MaxPerTurn + 1, 2), InlineData(3 * AcceptPace.MaxPerTurn, 3)]
    public async Task No_turn_lasts_as_long_as_a_stranger_likes(int knocks, int turns)
    {
        FailTooOften();
        Assert.Equal(turns, await TurnsOfAsync([.. Enumerable.Repeat(Stranger, knocks)]));
    }

    [Fact]
    public async Task Who_is_forgiven_takes_turns_again()
    {
        FailTooOften();
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, await TurnsOfAsync(Stranger, Stranger));
    }

    [Fact]
    public async Task Who_holds_all_its_places_and_says_nothing_shares_a_turn_too()
    {
        for (var i = 0; i < HandshakeRoom.MaxPerSource; i++)
            Assert.NotNull(_guard.TryBegin(Stranger));
        Assert.Equal(1, await TurnsOfAsync(Stranger, Stranger));
    }

    /// <summary>Or all who stand in line would be taken out of it and sent away.</summary>
    [Fact]
    public async Task A_room_that_others_have_filled_hurries_nobody()
    {
        Assert.NotNull(_guard.TryBegin(Member));
        for (var other = 1u; other < HandshakeRoom.MaxAtOnce; other++)
            Assert.NotNull(_guard.TryBegin(NetAddress.V4(0x0B000000 + other, 4000)));
        Assert.Null(_guard.TryBegin(Member));
        Assert.Equal(2, await TurnsOfAsync(Member, Member));
    }

    private void FailTooOften()
    {
        for (var i = 0; i < HandshakeRoom.FailureBurst; i++)
            _guard.TryBegin(Stranger)!.Dispose();
    }

    private async Task<int> TurnsOfAsync(params NetAddress[] line)
    {
        var (pace, work, turns) = (new AcceptPace(new(), _guard), new HeldWork(), 0);
        foreach (var caller in line)
        {
            var waiting = work.Begin(() => pace.WaitAsync(TestContext.Current.CancellationToken).AsTask());
            if (!waiting.IsCompleted)
            {
                turns++;
                work.DoNext();
            }
            Assert.True(await waiting);
            pace.Accepted(caller.ToEndPoint(), Port);
        }
        return turns;
    }
}
