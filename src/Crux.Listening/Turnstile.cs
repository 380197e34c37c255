using System.Diagnostics.CodeAnalysis;

namespace Crux.Listening;

/// <summary>
/// Lets connections through in order, and no faster than the process gets through its work: a thousand handshakes that begin at once all end
/// too late. Nobody holds it while waiting for the network, so one who says nothing delays no other (docs/adr/0073).
/// </summary>
/// <remarks>Thread-safe.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never asked for has nothing to give back.")]
public sealed class Turnstile
{
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Waits for all who came before, and then for the work that is queued; false where the caller is <paramref name="gone"/> by then.</summary>
    public async ValueTask<bool> PassAsync(CancellationToken gone)
    {
        var turn = _turn.WaitAsync(gone);
        await turn.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (!turn.IsCompletedSuccessfully)
            return false;
        // To the end of the pool's queue: what those before this one can do now is done first.
        await Task.Yield();
        _turn.Release();
        return !gone.IsCancellationRequested;
    }
}
