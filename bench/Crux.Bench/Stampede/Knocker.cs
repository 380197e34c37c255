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
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Task _knocking;
    private long _knocks;

    // On a thread of its own: the members fill the pool.
    public Knocker(NetAddress door, int perSecond) =>
        _knocking = Task.Factory.StartNew(() => Run(door.ToEndPoint(), perSecond), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>The tries a second that he has reached so far, also those for which the line was full.</summary>
    public double Rate => Interlocked.Read(ref _knocks) / _clock.Elapsed.TotalSeconds;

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
        while (!_over.Wait(Rate < perSecond ? TimeSpan.Zero : Pause))
        {
            Knock(door);
            Interlocked.Increment(ref _knocks);
        }
    }
}
