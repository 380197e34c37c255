namespace Crux.Listening.Tests;

/// <summary>A guard for which handshakes cost what the test says, and nothing else.</summary>
internal sealed class Spender : IDisposable
{
    private readonly ThreadLocal<TimeSpan> _threadTime = new();

    public Spender(TimeProvider time) => Guard = new(time, () => _threadTime.Value);

    public HandshakeGuard Guard { get; }

    /// <summary>The calling thread has worked so long.</summary>
    public void Work(TimeSpan cost) => _threadTime.Value += cost;

    /// <summary>Has <paramref name="source"/> cost more than anybody can owe: its handshakes all begin before the first costs anything.</summary>
    public Task OverdrawAsync(NetAddress source)
    {
        var begun = new TaskCompletionSource();
        async Task FailAsync()
        {
            using var handshake = Guard.TryBegin(source);
            Assert.NotNull(handshake);
            await begun.Task;
            Work(HandshakeBudget.Burst);
        }

        Task[] all = [.. Enumerable.Range(0, (int)(2 * HandshakeBudget.MaxDebt / HandshakeBudget.Burst)).Select(_ => FailAsync())];
        begun.SetResult();
        return Task.WhenAll(all);
    }

    public void Dispose() => _threadTime.Dispose();
}
