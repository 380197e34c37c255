using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Listening.Tests;

public sealed class HandshakeGuardTests : IDisposable
{
    private static readonly NetAddress Source = NetAddress.V4(0x0A000001, 4000);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly Spender _spender;

    public HandshakeGuardTests() => _spender = new(_time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void A_source_whose_few_failures_are_dear_is_turned_away_until_it_has_waited_for_them()
    {
        Fail(HandshakeBudget.Burst * 0.75);
        Fail(HandshakeBudget.Burst * 0.75);

        Assert.False(MayBegin(Source.WithPort(4001)));
        Assert.True(MayBegin(NetAddress.V4(0x0A000002, 4000)));
        _time.Advance((HandshakeBudget.Burst * 0.5 / HandshakeBudget.CoreShare) - Moment);
        Assert.False(MayBegin(Source));
        _time.Advance(2 * Moment);
        Assert.True(MayBegin(Source));
    }

    [Fact]
    public void Failures_that_cost_nothing_are_counted_all_the_same()
    {
        for (var i = 0; i < HandshakeRoom.FailureBurst; i++)
            Fail(TimeSpan.Zero);

        Assert.False(MayBegin(Source));
    }

    [Fact]
    public async Task A_usual_one_that_succeeds_owes_nothing_for_itself_or_for_its_calls()
    {
        async Task ServeAsync()
        {
            using var handshake = _spender.Guard.TryBegin(Source)!;
            await Task.Yield();
            _spender.Work(HandshakeBudget.MaxRefund);
            await Task.Yield();
            handshake.Succeeded();
            _spender.Work(HandshakeBudget.Burst);
            await Task.Yield();
            _spender.Work(HandshakeBudget.Burst);
        }

        Fail(HandshakeBudget.Burst - Moment);
        await ServeAsync();

        Assert.True(MayBegin(Source));
    }

    [Fact]
    public void A_success_pays_for_no_failure_of_its_neighbours()
    {
        Fail(HandshakeBudget.Burst - Moment);
        Succeed(10 * Moment);
        Fail(2 * Moment);

        Assert.False(MayBegin(Source));
    }

    [Fact]
    public void Who_has_a_key_and_makes_his_handshakes_dear_is_turned_away_too()
    {
        Succeed(HandshakeBudget.Burst * 0.75);
        Succeed(HandshakeBudget.Burst * 0.75);

        Assert.False(MayBegin(Source));
    }

    [Fact]
    public async Task It_pays_for_its_work_after_a_wait_and_not_for_what_its_thread_did_meanwhile()
    {
        var bytes = new TaskCompletionSource();
        async Task ShakeHandsAsync(Task arrived, TimeSpan cost)
        {
            using var handshake = _spender.Guard.TryBegin(Source)!;
            await arrived;
            await Task.Yield();
            _spender.Work(cost);
        }

        var waiting = ShakeHandsAsync(bytes.Task, HandshakeBudget.Burst * 0.75);
        _spender.Work(HandshakeBudget.MaxDebt);
        bytes.SetResult();
        await waiting;
        Assert.True(MayBegin(Source));

        await ShakeHandsAsync(bytes.Task, HandshakeBudget.Burst * 0.5);
        Assert.False(MayBegin(Source));
    }

    [Fact]
    public async Task Those_under_way_get_no_more_bytes_once_their_source_is_overdrawn_and_those_who_are_in_do()
    {
        async Task ReadAsync(Pipe wire, bool isIn)
        {
            using var handshake = _spender.Guard.TryBegin(Source)!;
            var input = handshake.Watch(new Transport(wire.Reader, wire.Writer)).Input;
            if (isIn)
                handshake.Succeeded();
            await input.ReadAsync(Cancel);
        }

        Pipe[] wires = [new(), new()];
        var (underWay, member) = (ReadAsync(wires[0], isIn: false), ReadAsync(wires[1], isIn: true));
        await _spender.OverdrawAsync(Source);
        foreach (var wire in wires)
            await wire.Writer.WriteAsync(new byte[1], Cancel);

        await Assert.ThrowsAsync<IOException>(() => underWay);
        await member;
    }

    [Fact]
    public async Task One_that_meets_a_long_pause_goes_on_and_shuts_nobody_out()
    {
        using (var handshake = _spender.Guard.TryBegin(Source)!)
        {
            _spender.Work(TimeSpan.FromHours(1));
            await Task.Yield();
            _spender.Work(TimeSpan.FromHours(1));
            await Task.Yield();
            handshake.ThrowIfOverdrawn();
        }
        _time.Advance(Moment);

        Assert.True(MayBegin(Source));
    }

    [Fact]
    public async Task No_debt_lasts_longer_than_the_largest()
    {
        await _spender.OverdrawAsync(Source);

        _time.Advance(((HandshakeBudget.MaxDebt - HandshakeBudget.Burst) / HandshakeBudget.CoreShare) - Moment);
        Assert.False(MayBegin(Source));
        _time.Advance(2 * Moment);
        Assert.True(MayBegin(Source));
    }

    [Theory]
    [InlineData("127.0.1.", "10.0.0.9", HandshakeRoom.FailureBurst)]
    [InlineData("::ffff:127.0.1.", "::", HandshakeRoom.FailureBurst)]
    [InlineData("127.0.1.", "127.0.0.9", 250)]
    [InlineData("10.0.1.", "10.0.0.9", 250)]
    public async Task Loopback_addresses_are_one_source_to_a_listener_that_is_bound_to_none(string from, string to, int expected)
    {
        var letIn = 0;
        for (var host = 1; host <= 250; host++)
        {
            var wire = new Pipe();
            // Not disposed: its Abort cancels later, on the pool, and would throw there.
            var connection = new DefaultConnectionContext
            {
                RemoteEndPoint = new IPEndPoint(IPAddress.Parse(from + host), 4000),
                Transport = new Transport(wire.Reader, wire.Writer),
            };
            await _spender.Guard.LetInAsync(connection, _ => Task.FromResult(letIn++), new IPEndPoint(IPAddress.Parse(to), 23123));
        }

        Assert.Equal(expected, letIn);
    }

    [Fact]
    public void Accounts_that_are_settled_are_forgotten()
    {
        var budget = new HandshakeBudget(_time);
        for (uint source = 0; source < 100; source++)
            budget.Charge(NetAddress.V4(0x0B000000 + source, 1), Moment);
        Assert.Equal(100, budget.Sources);

        _time.Advance(TimeSpan.FromSeconds(1));
        budget.Charge(Source, Moment);

        Assert.Equal(1, budget.Sources);
    }

    public void Dispose() => _spender.Dispose();

    private void Fail(TimeSpan cost)
    {
        using var handshake = _spender.Guard.TryBegin(Source);
        Assert.NotNull(handshake);
        _spender.Work(cost);
    }

    private void Succeed(TimeSpan cost)
    {
        using var handshake = _spender.Guard.TryBegin(Source);
        Assert.NotNull(handshake);
        _spender.Work(cost);
        handshake.Succeeded();
    }

    private bool MayBegin(NetAddress source)
    {
        using var handshake = _spender.Guard.TryBegin(source);
        handshake?.Succeeded();
        return handshake is not null;
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
