using Crux.Contracts.Info;
using Crux.Node.Systems;
using Crux.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Cli.Tests.Applying;

/// <summary>The real store as a node's handlers see it. Once that node has "died", nothing more of theirs reaches the store.</summary>
internal sealed class MortalInfo : IGroupInfo, INodeSystem
{
    private int _stepsLeft = int.MaxValue;

    public IGroupInfo Store { get; set; } = null!;

    public bool IsDead => Volatile.Read(ref _stepsLeft) < 0;

    /// <summary>Runs once, before the next write.</summary>
    public Func<Task>? BeforeWrite { get; set; }

    /// <summary>Each write has two steps: before it is sent, and after it has been stored.</summary>
    public void DieAt(int step) => Volatile.Write(ref _stepsLeft, step);

    public void Revive() => DieAt(int.MaxValue);

    public async Task<InfoOutcome> CommitAsync(InfoTransaction transaction, CancellationToken cancellationToken)
    {
        if (BeforeWrite is { } interference)
        {
            BeforeWrite = null;
            await interference();
        }
        Step();
        var outcome = await Store.CommitAsync(transaction, cancellationToken);
        Step();
        return outcome;
    }

    public Task WhenCreatedAsync(CancellationToken cancellationToken) => Store.WhenCreatedAsync(cancellationToken);

    public Task<InfoEntry?> GetAsync(string key, CancellationToken cancellationToken) =>
        Store.GetAsync(key, cancellationToken);

    public Task<InfoListing> ListAsync(string prefix, CancellationToken cancellationToken) =>
        Store.ListAsync(prefix, cancellationToken);

    public IAsyncEnumerable<InfoBatch> WatchAsync(
        string prefix,
        long afterRevision,
        CancellationToken cancellationToken
    ) => Store.WatchAsync(prefix, afterRevision, cancellationToken);

    public void AddServices(IServiceCollection services) => services.AddSingleton<IGroupInfo>(this);

    public Task RunAsync(CancellationToken stopping) => Task.Delay(Timeout.Infinite, stopping);

    private void Step()
    {
        if (Interlocked.Decrement(ref _stepsLeft) < 0)
            throw new GroupInfoException(InfoFault.Indeterminate, "The node has died.");
    }
}
