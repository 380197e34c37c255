namespace Crux.Node.Tests.Security;

/// <summary>A guard for which handshakes cost nothing, but for those that the test makes up.</summary>
internal sealed class Spender : IDisposable
{
    private readonly ThreadLocal<TimeSpan> _threadTime = new();

    public Spender() => Guard = new(TimeProvider.System, () => _threadTime.Value);

    public HandshakeGuard Guard { get; }

    /// <summary>Has <paramref name="source"/> owe all that one can.</summary>
    public Task OverdrawAsync(NetAddress source)
    {
        var begun = new TaskCompletionSource();
        async Task FailAsync()
        {
            using var handshake = Guard.TryBegin(source);
            await begun.Task;
            _threadTime.Value += HandshakeBudget.Burst;
        }

        Task[] all = [.. Enumerable.Range(0, (int)(HandshakeBudget.MaxDebt / HandshakeBudget.Burst)).Select(_ => FailAsync())];
        begun.SetResult();
        return Task.WhenAll(all);
    }

    public void Dispose() => _threadTime.Dispose();
}
