using Crux.Protos;
using Microsoft.Extensions.Hosting;

namespace Crux.Services.Operator;

/// <summary>
/// What has arrived in the last one to two minutes. By the counters since the start, one flood would be warned of for weeks, and after weeks none would.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class RecentTraffic(ITrafficReport total, TimeProvider time) : IHostedService, IDisposable
{
    private static readonly TimeSpan MarkPeriod = Doctor.Recent / 2;

    private readonly Lock _gate = new();
    private Traffic _older = new();
    private Traffic _newer = new();
    private ITimer? _marking;

    /// <summary>Datagrams received, rejected and dropped; nothing else is set.</summary>
    public Traffic Read()
    {
        lock (_gate)
        {
            var now = total.Read();
            return new()
            {
                DatagramsReceived = Growth(_older.DatagramsReceived, now.DatagramsReceived),
                DatagramsRejected = Growth(_older.DatagramsRejected, now.DatagramsRejected),
                DatagramsDropped = Growth(_older.DatagramsDropped, now.DatagramsDropped),
            };
        }
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _marking = time.CreateTimer(_ => Mark(), null, MarkPeriod, MarkPeriod);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _marking?.Dispose();

    // The kernel's count of drops has 32 bits, and is 0 once the socket is closed.
    private static ulong Growth(ulong before, ulong now) => now >= before ? now - before : now;

    private void Mark()
    {
        lock (_gate)
            (_older, _newer) = (_newer, total.Read());
    }
}
