using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Listening.Tests;

/// <summary>A flood of connections took all descriptors of a node or a service, and its process died.</summary>
public sealed class BoundedListenerTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_next_connection_waits_until_one_is_closed_here_and_not_only_at_its_other_end()
    {
        await using var listener = await ListenAsync(new(1));
        using var first = await ConnectAsync(listener);
        using var second = await ConnectAsync(listener);
        var accepted = (await listener.AcceptAsync(Cancel))!;
        first.Dispose();
        await Task.Delay(Timeout.Infinite, accepted.ConnectionClosed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        // The kernel has it ready: without a bound this would be over before it returns.
        var next = listener.AcceptAsync(Cancel).AsTask();
        Assert.False(next.IsCompleted);
        await accepted.DisposeAsync();
        await using var taken = await next.WaitAsync(Patience, Cancel);
        Assert.Equal(second.LocalEndPoint, taken!.RemoteEndPoint);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_connection_stays_in_the_kernel_while_another_waits_at_the_turnstile(bool isStopped)
    {
        var (turnstile, work) = (new Turnstile(), new HeldWork());
        await using var listener = await ListenAsync(new(1), new(turnstile, new(TimeProvider.System)));
        using var client = await ConnectAsync(listener);
        _ = work.Begin(() => turnstile.PassAsync(Cancel).AsTask());

        var next = listener.AcceptAsync(Cancel).AsTask();
        Assert.False(next.IsCompleted);
        if (isStopped)
            await listener.UnbindAsync(Cancel);
        else
            work.DoNext();
        await using var taken = await next.WaitAsync(Patience, Cancel);
        Assert.Equal(isStopped, taken is null);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Only_a_connection_that_will_be_closed_leaves_its_turn_to_the_next(bool isShunned)
    {
        var (turnstile, work) = (new Turnstile(), new HeldWork());
        using var spender = new Spender(new FakeTimeProvider());
        if (isShunned)
            await spender.OverdrawAsync(NetAddress.From(IPAddress.Loopback, 0));
        await using var listener = await ListenAsync(new(2), new(turnstile, spender.Guard));
        using var first = await ConnectAsync(listener);
        using var second = await ConnectAsync(listener);
        await using var accepted = await listener.AcceptAsync(Cancel);
        _ = work.Begin(() => turnstile.PassAsync(Cancel).AsTask());

        var next = listener.AcceptAsync(Cancel).AsTask();
        if (!isShunned)
        {
            Assert.False(next.IsCompleted);
            work.DoNext();
        }
        await using var taken = await next.WaitAsync(Patience, Cancel);
        Assert.Equal(second.LocalEndPoint, taken!.RemoteEndPoint);
    }

    [Fact]
    public async Task A_listener_that_is_full_can_be_stopped()
    {
        await using var listener = await ListenAsync(new(1));
        using var client = await ConnectAsync(listener);
        await using var accepted = await listener.AcceptAsync(Cancel);
        using var waiting = await ConnectAsync(listener);
        var next = listener.AcceptAsync(Cancel).AsTask();
        await listener.UnbindAsync(Cancel);
        Assert.Null(await next.WaitAsync(Patience, Cancel));
    }

    [Fact]
    public async Task Ports_share_their_places_and_one_where_nobody_calls_holds_none()
    {
        var places = new ConnectionPlaces(1);
        await using var quiet = await ListenAsync(places);
        await using var busy = await ListenAsync(places);
        var atQuiet = quiet.AcceptAsync(Cancel).AsTask();
        using var first = await ConnectAsync(busy);
        var accepted = (await busy.AcceptAsync(Cancel).AsTask().WaitAsync(Patience, Cancel))!;
        Assert.Equal(0, places.Free.CurrentCount);

        using var second = await ConnectAsync(quiet);
        await accepted.DisposeAsync();
        await using var taken = await atQuiet.WaitAsync(Patience, Cancel);
        Assert.Equal(0, places.Free.CurrentCount);
    }

    [Fact]
    public async Task A_unix_socket_is_bounded_where_it_was_given_places_and_else_left_alone()
    {
        // Abstract: it has no file.
        var path = new UnixDomainSocketEndPoint($"\0crux-{Guid.NewGuid():N}");
        var options = Options.Create(new SocketTransportOptions());
        var places = new ConnectionPlaces(1);
        Assert.False(new BoundedTransport(options, NullLoggerFactory.Instance).CanBind(path));

        await using var listener = await new BoundedTransport(options, NullLoggerFactory.Instance) { UnixPlaces = places }.BindAsync(path, Cancel);
        using var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await client.ConnectAsync(path, Cancel);
        await using var accepted = await listener.AcceptAsync(Cancel);
        Assert.Equal(0, places.Free.CurrentCount);
    }

    private static ValueTask<IConnectionListener> ListenAsync(ConnectionPlaces places, AcceptPace? pace = null) =>
        new BoundedTransport(Options.Create(new SocketTransportOptions()), NullLoggerFactory.Instance).BindAsync(new BoundedEndPoint(new(IPAddress.Loopback, 0), places) { Pace = pace }, Cancel);

    private static async Task<Socket> ConnectAsync(IConnectionListener listener)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.EndPoint, Cancel);
        return socket;
    }
}
