using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Crux.Bench.Stampede;

/// <summary>A stranger on the loopback, who tries to open so many connections a second and closes each at once, until this is disposed.</summary>
internal sealed class Knocker : IDisposable
{
    private static readonly IPEndPoint Home = new(IPAddress.Parse("127.81.0.1"), 0);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    private readonly ManualResetEventSlim _over = new();
    private readonly Task _knocking;

    // On a thread of its own: the members fill the pool.
    public Knocker(NetAddress door, int perSecond) =>
        _knocking = Task.Factory.StartNew(() => Run(door.ToEndPoint(), perSecond), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public void Dispose()
    {
        _over.Set();
        _knocking.Wait();
        _over.Dispose();
    }

    private static void Knock(IPEndPoint door)
    {
        // With a reset, or he would run out of ports.
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { Blocking = false, LingerState = new(true, 0) };
        socket.Bind(Home);
        try
        {
            socket.Connect(door);
        }
        catch (SocketException problem) when (problem.SocketErrorCode == SocketError.WouldBlock)
        {
            // On the loopback he stands in line by now, unless that is full.
        }
    }

    private void Run(IPEndPoint door, int perSecond)
    {
        var clock = Stopwatch.StartNew();
        for (var knocks = 0L; !_over.Wait(knocks < clock.Elapsed.TotalSeconds * perSecond ? TimeSpan.Zero : Pause); knocks++)
            Knock(door);
    }
}
