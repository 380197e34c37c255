using System.Collections.Concurrent;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Gateway;

/// <summary>Unconnected sockets inside private networks. The more an instance is called, the more of them come in one batch.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class SpareSockets(LauncherWatch launcher)
{
    private const int FirstBatch = 4;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<NetworkState, Stock> _stocks = [];

    /// <summary>Waits for a launcher that restarts.</summary>
    /// <exception cref="IOException">The network is gone.</exception>
    public async Task<SafeSocketHandle> TakeAsync(InstanceView view, CancellationToken cancellationToken)
    {
        var stock = _stocks.GetOrAdd(view.State.Network, _ => new());
        SafeSocketHandle? socket;
        while (!stock.Sockets.TryDequeue(out socket))
        {
            Task refill;
            lock (stock)
                refill = stock.Refill = stock.Refill.IsCompleted ? RefillAsync(stock, view.Spec.Id) : stock.Refill;
            await refill.WaitAsync(cancellationToken);
        }
        return socket;
    }

    /// <summary>Closes the sockets of the networks that have ended. They would keep the namespace alive.</summary>
    public void KeepOnly(IEnumerable<NetworkState> networks)
    {
        foreach (var network in _stocks.Keys.Except(networks))
        {
            if (_stocks.TryRemove(network, out var stock))
                stock.Refill.ContinueWith(_ => Close(stock), TaskScheduler.Default);
        }
    }

    private static void Close(Stock stock)
    {
        while (stock.Sockets.TryDequeue(out var socket))
            socket.Dispose();
    }

    private async Task RefillAsync(Stock stock, string id)
    {
        try
        {
            (await InsideSockets.AskAsync(launcher.Folder, id, stock.Batch)).ForEach(stock.Sockets.Enqueue);
            stock.Batch = Math.Min(2 * stock.Batch, Descriptors.Max);
        }
        catch (InstanceRefusedException problem)
        {
            if (problem.InnerException is null)
                throw new IOException(problem.Message);
            await Task.Delay(RetryDelay);
        }
    }

    private sealed class Stock
    {
        public ConcurrentQueue<SafeSocketHandle> Sockets { get; } = new();

        public Task Refill { get; set; } = Task.CompletedTask;

        public int Batch { get; set; } = FirstBatch;
    }
}
