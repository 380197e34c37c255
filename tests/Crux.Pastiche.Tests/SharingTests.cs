using Crux.Pastiche.Cache;

namespace Crux.Pastiche.Tests;

/// <summary>Reads and flushes that concurrent callers share.</summary>
public sealed class SharingTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Callers_share_the_call_that_starts_after_they_ask_and_its_failure_but_not_their_cancellation()
    {
        TaskCompletionSource<int>[] calls = [new(), new(), new()];
        var started = 0;
        var shared = new SharedCall<int>(() => calls[started++].Task);
        using var gone = new CancellationTokenSource();
        Task<int>[] asked =
        [
            shared.RunAsync(Cancel),
            shared.RunAsync(gone.Token),
            shared.RunAsync(Cancel),
            shared.RunAsync(Cancel),
        ];
        await gone.CancelAsync();

        calls[0].SetResult(0);
        calls[1].SetException(new IOException());
        calls[2].SetResult(2);

        Assert.Equal(0, await asked[0]);
        await Assert.ThrowsAsync<TaskCanceledException>(() => asked[1]);
        await Assert.ThrowsAsync<IOException>(() => asked[2]);
        await Assert.ThrowsAsync<IOException>(() => asked[3]);
        Assert.Equal(2, await shared.RunAsync(Cancel));
    }

    [Fact]
    public async Task A_flush_succeeds_only_for_changes_that_a_successful_flush_has_covered()
    {
        var (changes, flushed, flushes, failures) = (0, 0, 0, 0);
        var shared = new SharedFlush(() =>
        {
            var seen = Volatile.Read(ref changes);
            Thread.Yield();
            Volatile.Write(ref flushed, ++flushes % 5 == 0 ? throw new IOException("Input/output error") : seen);
        });

        await Task.WhenAll(
            Enumerable
                .Range(0, 8)
                .Select(_ =>
                    Disk.RunAsync(() =>
                    {
                        for (var round = 0; round < 100; round++)
                        {
                            var own = Interlocked.Increment(ref changes);
                            if (Record.Exception(shared.Run) is IOException)
                                Interlocked.Increment(ref failures);
                            else
                                Assert.True(Volatile.Read(ref flushed) >= own);
                        }
                    })
                )
        );

        Assert.InRange(failures, flushes / 5, changes - 1);
    }
}
