namespace Crux.Hollow.Nodes;

/// <summary>
/// Lets one process's nodes take up new work only as fast as its threads finish it. Otherwise thousands of shares would wait in the
/// thread pool at once, pings would wait behind them, and nodes would lose connections that machines of their own would keep.
/// </summary>
internal sealed class WorkLimit : IDisposable
{
    private const int MaxPerRound = 4;

    private readonly SemaphoreSlim _places = new(MaxPerRound);

    /// <summary>Returns when the pool has worked through its queue once.</summary>
    public async Task WaitForTurnAsync(CancellationToken cancellationToken)
    {
        await _places.WaitAsync(cancellationToken);
        await Task.Yield();
        _places.Release();
    }

    public void Dispose() => _places.Dispose();
}
