using Crux.Contracts.Files;
using Crux.Contracts.Info;
using Crux.Pastiche.S3;
using Crux.Pastiche.S3.Storage;
using Crux.Store;

namespace Crux.Pastiche.Tests.S3;

/// <summary>Changes that share a transaction. Each test queues them while the commit of the object "first" is held up.</summary>
public sealed class BatchTests : IAsyncLifetime
{
    private readonly LossyStore _store = new();
    private readonly TaskCompletionSource _released = new();
    private readonly ObjectIndex _index;
    private Func<InfoTransaction, Task> _beforeBatch = _ => Task.CompletedTask;

    public BatchTests() => _index = new ObjectIndex(_store, TimeProvider.System, new NodeId(0, 1));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await _index.CreateBucketAsync("shop", "", Cancel);
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _store.BeforeCommit = transaction => held.TrySetResult() ? _released.Task : _beforeBatch(transaction);
        _ = CreateAsync("first", Cancel);
        await held.Task;
    }

    public ValueTask DisposeAsync()
    {
        _index.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Waiting_changes_share_one_commit_see_each_other_and_are_refused_one_by_one()
    {
        using var gone = new CancellationTokenSource();
        Task[] changes =
        [
            CreateAsync("a", Cancel),
            CreateAsync("a", Cancel),
            CreateAsync("gone", gone.Token),
            CreateAsync("b", Cancel),
        ];
        await gone.CancelAsync();

        Assert.Equal(["OK", "PreconditionFailed", "cancelled", "OK"], await OutcomesAsync(changes));
        Assert.Equal(3, _store.Commits);
        await AssertObjectsAsync("a", "b", "first");
    }

    [Fact]
    public async Task A_change_that_is_refused_halfway_leaves_nothing_in_its_batch()
    {
        var halfway = _index.ChangeAsync(
            "shop",
            ["x", "first"],
            old => old is null ? RecordOf("x") : throw S3Exception.PreconditionFailed(),
            Cancel
        );

        Assert.Equal(["PreconditionFailed", "OK"], await OutcomesAsync(halfway, CreateAsync("a", Cancel)));
        await AssertObjectsAsync("a", "first");
    }

    [Fact]
    public async Task If_the_commit_fails_nobody_hears_of_a_success_or_of_an_object_that_never_was()
    {
        _beforeBatch = _ => throw new GroupInfoException(InfoFault.Unavailable, "down");

        Assert.Equal(
            ["Unavailable", "Unavailable"],
            await OutcomesAsync(CreateAsync("a", Cancel), CreateAsync("a", Cancel))
        );
        await AssertObjectsAsync("first");
    }

    [Fact]
    public async Task A_batch_whose_answer_is_lost_is_applied_once()
    {
        _beforeBatch = transaction =>
        {
            _beforeBatch = _ => Task.CompletedTask;
            _store.Apply(transaction);
            throw new GroupInfoException(InfoFault.Indeterminate, "no answer");
        };

        Assert.Equal(["OK", "OK"], await OutcomesAsync(CreateAsync("a", Cancel), CreateAsync("b", Cancel)));
        await AssertObjectsAsync("a", "b", "first");
    }

    [Fact]
    public async Task A_batch_that_loses_a_race_is_decided_again()
    {
        using var rival = new ObjectIndex(_store, TimeProvider.System, new NodeId(0, 2));
        _beforeBatch = _ =>
        {
            _beforeBatch = _ => Task.CompletedTask;
            return rival.ChangeAsync("shop", ["a"], _ => RecordOf("a"), Cancel);
        };

        Assert.Equal(
            ["PreconditionFailed", "OK"],
            await OutcomesAsync(CreateAsync("a", Cancel), CreateAsync("b", Cancel))
        );
        await AssertObjectsAsync("a", "b", "first");
    }

    [Fact]
    public async Task A_full_store_takes_the_deletion_of_a_batch_whose_puts_it_refuses()
    {
        _beforeBatch = transaction =>
            transaction.Writes.Any(write =>
                write.Value is not null && write.Key.Contains("/objects/", StringComparison.Ordinal)
            )
                ? throw new GroupInfoException(InfoFault.Refused, "full")
                : Task.CompletedTask;
        Task[] changes =
        [
            CreateAsync("a", Cancel),
            _index.ChangeAsync("shop", ["first"], _ => null, Cancel),
            CreateAsync("b", Cancel),
        ];

        Assert.Equal(["Refused", "OK", "Refused"], await OutcomesAsync(changes));
        await AssertObjectsAsync();
    }

    [Fact]
    public async Task No_transaction_has_more_writes_than_etcd_takes()
    {
        var sizes = new List<int>();
        _beforeBatch = transaction => Task.Run(() => sizes.Add(transaction.Writes.Count), Cancel);

        Assert.All(
            await OutcomesAsync([.. Enumerable.Range(0, 120).Select(key => CreateAsync($"{key}", Cancel))]),
            it => Assert.Equal("OK", it)
        );
        Assert.Equal([51, 51, 21], sizes);
    }

    private static ObjectRecord RecordOf(string key) => new() { Key = key, Checksum = $"{Checksum.Empty}" };

    private Task CreateAsync(string key, CancellationToken cancellationToken) =>
        _index.ChangeAsync(
            "shop",
            [key],
            old => old is null ? RecordOf(key) : throw S3Exception.PreconditionFailed(),
            cancellationToken
        );

    private async Task<IEnumerable<string>> OutcomesAsync(params Task[] changes)
    {
        _released.SetResult();
        await Task.WhenAll(changes)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return changes.Select(change =>
            change.Exception?.InnerException switch
            {
                null => change.IsCanceled ? "cancelled" : "OK",
                S3Exception refusal => refusal.Code,
                GroupInfoException problem => $"{problem.Fault}",
                var other => $"{other}",
            }
        );
    }

    private async Task AssertObjectsAsync(params string[] keys)
    {
        Assert.Equal(keys, (await _index.ListAsync("shop", "", "", "", 1000, Cancel)).Objects.Select(it => it.Key));
        Assert.Equal(keys.Length, (await _index.GetBucketAsync("shop", Cancel)).Objects);
    }
}
