namespace Crux.Listening.Tests;

/// <summary>A new leader began all its members' handshakes at once, and finished none in time.</summary>
public sealed class TurnstileTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Turnstile _turnstile = new();
    private readonly HeldWork _work = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Work_that_comes_up_while_one_passes_is_done_before_the_next_passes()
    {
        var (first, second) = (Pass(CancellationToken.None), Pass(CancellationToken.None));
        var isDone = false;
        _work.Post(_ => isDone = true, null);
        Assert.False(first.IsCompleted);

        _work.DoNext();
        Assert.True(await first.WaitAsync(Patience, Cancel));
        _work.DoNext();
        Assert.Equal((true, false), (isDone, second.IsCompleted));
    }

    [Fact]
    public async Task Who_has_gone_does_not_pass_and_keeps_nobody_out()
    {
        using var gone = new CancellationTokenSource();
        var passing = Pass(gone.Token);
        var waiting = _turnstile.PassAsync(gone.Token).AsTask();
        var staying = _turnstile.PassAsync(Cancel).AsTask();

        await gone.CancelAsync();
        Assert.False(await waiting.WaitAsync(Patience, Cancel));
        Assert.False(staying.IsCompleted);
        _work.DoNext();
        Assert.False(await passing.WaitAsync(Patience, Cancel));
        Assert.True(await staying.WaitAsync(Patience, Cancel));
    }

    private Task<bool> Pass(CancellationToken gone) => _work.Begin(() => _turnstile.PassAsync(gone).AsTask());
}
