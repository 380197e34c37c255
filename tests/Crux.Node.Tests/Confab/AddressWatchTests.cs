using Crux.Linux;
using Crux.Node.Confab;
using Crux.Node.Tests.Flock;
using Crux.Services.Operator;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Node.Tests.Confab;

public sealed class AddressWatchTests : IAsyncDisposable
{
    private static readonly LocalInterface Storage = new("eth1", NetAddress.V4(0xC0A8_0905, 0), 24, false), WayOut = new("eth0", NetAddress.V4(0x0A00_0005, 0), 24, false) { IsWayOut = true };

    private readonly LoopbackFlock _flock = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_whose_machine_has_another_address_ends_and_names_the_one_that_is_gone()
    {
        using var logs = new CollectedLogs();
        await using var node = new CruxNode(_flock.Options(1), logs, new MonotonicClock(new HastyTime())) { Network = new MovedMachine() };
        await node.StartAsync(Cancel);
        var lost = await Assert.ThrowsAsync<ConfabException>(() => node.Completion.WaitAsync(Eventually.Patience, Cancel));
        Assert.Contains($"{_flock.AddressOf(1).ToIPAddress()}", lost.Message, StringComparison.Ordinal);
        Assert.Contains("--address", lost.Message, StringComparison.Ordinal);
        Assert.Contains($"Error 1600 {lost.Message}", logs.Lines);
    }

    /// <summary>It was started again while its lease was gone, took the card of the storage network, and was alone there for good.</summary>
    [Theory]
    [InlineData(1, LeaderGrade.Fenced)]
    [InlineData(3, LeaderGrade.Provisional)]
    public async Task A_node_that_has_found_no_flock_at_a_stopgap_ends_when_the_right_address_is_back(int members, LeaderGrade grade)
    {
        var watching = Watch(new MovedMachine { KeepsAddress = true, Interfaces = [Storage, WayOut] }, new(), members, grade, Cancel);
        var told = await Assert.ThrowsAsync<ConfabException>(() => watching.WaitAsync(Eventually.Patience, Cancel));
        Assert.Contains("at 192.168.9.5, and the machine has got 10.0.0.5", told.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_on_an_interface_that_never_had_a_carrier_ends_when_another_is_up()
    {
        var watching = Watch(new MovedMachine { KeepsAddress = true, Interfaces = [Storage with { IsDown = true }, WayOut] }, new(), 1, LeaderGrade.Fenced, Cancel);
        await Assert.ThrowsAsync<ConfabException>(() => watching.WaitAsync(Eventually.Patience, Cancel));
    }

    [Theory]
    [InlineData("it is in a flock")]
    [InlineData("the address was given")]
    [InlineData("the other is a tunnel")]
    [InlineData("a start could not choose")]
    [InlineData("there is no other")]
    [InlineData("its own cable is out")]
    public async Task A_node_stays_at_its_address_where(string why)
    {
        LocalInterface[] interfaces = why switch
        {
            "the other is a tunnel" => [Storage, WayOut with { IsInner = true }],
            "a start could not choose" => [Storage, WayOut with { IsWayOut = false }],
            "there is no other" => [Storage],
            "its own cable is out" => [WayOut],
            _ => [Storage, WayOut],
        };
        var machine = new MovedMachine { KeepsAddress = true, Interfaces = interfaces };
        using var stop = new CancellationTokenSource();
        var watching = Watch(machine, new() { Address = why == "the address was given" ? "192.168.9.5" : null }, why == "it is in a flock" ? 3 : 1, LeaderGrade.Fenced, stop.Token);
        await Eventually.True(() => watching.IsCompleted || machine.Looks > 2 * AddressLoss.Patience / AddressLoss.Period, "twice its patience");
        await stop.CancelAsync();
        await watching;
    }

    [Fact]
    public async Task Operators_who_watch_are_told()
    {
        var events = new OperatorEvents(TimeProvider.System);
        await using var watched = events.WatchAsync(Cancel).GetAsyncEnumerator(Cancel);
        var told = new AddressReporter(NullLogger.Instance, events).Lost(_flock.AddressOf(1), isGiven: false);
        Assert.True(await watched.MoveNextAsync());
        Assert.Equal(("alarm", told), (watched.Current.Kind, watched.Current.Text));
        Assert.DoesNotContain("--address", told, StringComparison.Ordinal);
    }

    public ValueTask DisposeAsync() => _flock.DisposeAsync();

    private static Task Watch(MovedMachine machine, CruxNodeOptions options, int members, LeaderGrade grade, CancellationToken stopping) => new AddressWatch(
        Storage.Address.WithPort(23123), options, () => new GroupSnapshot { Group = "mill", Self = default, Members = [], Size = members, Grade = grade }, machine,
        new MonotonicClock(new HastyTime()), new AddressReporter(NullLogger.Instance, new OperatorEvents(TimeProvider.System))).RunAsync(stopping);
}
