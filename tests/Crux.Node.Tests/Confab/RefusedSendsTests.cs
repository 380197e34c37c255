using System.Net.Sockets;
using Crux.Node.Confab;
using Crux.Services.Operator;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Node.Tests.Confab;

public sealed class RefusedSendsTests
{
    private static readonly NetAddress Member = NetAddress.V4(0x0A000002, 23123), Stranger = NetAddress.V4(0x0A000003, 23123);

    private readonly FakeTimeProvider _time = new();
    private readonly List<SendRefusal> _told = [];
    private readonly RefusedSends _sends;

    public RefusedSendsTests() => _sends = new(new MonotonicClock(_time), at => at == Member, _told.Add);

    [Fact]
    public void Others_than_members_count_only_while_nothing_gets_out()
    {
        Send(RefusedSends.ManyInARow - 1, Stranger, SocketError.NetworkUnreachable);
        Send(1, Stranger, SocketError.Success);
        Send(RefusedSends.ManyInARow - 1, Stranger, SocketError.NetworkUnreachable);
        Assert.Empty(_told);

        Send(1, Stranger, SocketError.NetworkUnreachable);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("not-sent", _sends.Current?.Finding.Code);

        Send(1, Stranger, SocketError.Success);
        Assert.Null(_sends.Current);
    }

    [Fact]
    public void One_member_behind_a_firewall_is_a_sign_while_it_lasts_and_seldom_a_line_of_the_log()
    {
        for (var second = 0; second < 1.5 * RefusedSends.TellPeriod.TotalSeconds; second++)
        {
            Send(1, Member, SocketError.AccessDenied);
            Send(2, Member, SocketError.Success);
            _time.Advance(TimeSpan.FromSeconds(1));
        }
        Assert.Equal(("own-firewall", 2), (_sends.Current?.Finding.Code, _told.Count));

        _time.Advance(RefusedSends.Memory);
        Assert.Null(_sends.Current);
    }

    [Fact]
    public void Full_buffers_and_a_few_refusals_now_and_then_are_no_sign()
    {
        for (var round = 0; round < 3; round++)
        {
            Send(RefusedSends.ManyInARow, Member, SocketError.WouldBlock);
            Send(RefusedSends.ManyForMembers - 1, Member, SocketError.AccessDenied);
            _time.Advance(RefusedSends.Memory);
        }
        Assert.Empty(_told);
    }

    private void Send(int count, NetAddress to, SocketError outcome)
    {
        for (var i = 0; i < count; i++)
            _sends.Note(to, outcome);
    }
}
