using Crux.Contracts.Files;
using Crux.Contracts.Info;
using Crux.Pastiche.S3;
using Crux.Pastiche.S3.Storage;

namespace Crux.Pastiche.Tests.S3;

/// <summary>What a write answers when group info does not answer its commit.</summary>
public sealed class LostAnswerTests : IAsyncLifetime
{
    private readonly LossyStore _store = new();
    private readonly ObjectIndex _index;
    private readonly ObjectIndex _rival;

    public LostAnswerTests()
    {
        _index = new ObjectIndex(_store, new FastClock(), new NodeId(0, 1));
        _rival = new ObjectIndex(_store, new FastClock(), new NodeId(0, 2));
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => await _index.CreateBucketAsync("shop", "", Cancel);

    public ValueTask DisposeAsync()
    {
        _index.Dispose();
        _rival.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_write_succeeds_once_whether_its_request_or_its_answer_was_lost(bool hasArrived)
    {
        _store.Faults.Enqueue(transaction =>
            hasArrived ? Task.FromResult(_store.Apply(transaction)) : Task.CompletedTask
        );

        await CreateAsync(_index, "mine");

        Assert.Equal(("mine", 1), await StateAsync());
    }

    [Fact]
    public async Task A_write_that_another_endpoint_has_replaced_already_succeeds_and_is_not_made_again()
    {
        _store.Faults.Enqueue(transaction =>
        {
            _store.Apply(transaction);
            return _rival.ChangeAsync("shop", ["k"], _ => RecordOf("theirs"), Cancel);
        });

        await CreateAsync(_index, "mine");

        Assert.Equal(("theirs", 1), await StateAsync());
    }

    [Fact]
    public async Task A_write_that_was_refused_can_not_arrive_later()
    {
        InfoTransaction? delayed = null;
        _store.Faults.Enqueue(transaction =>
        {
            delayed = transaction;
            return CreateAsync(_rival, "theirs");
        });

        var refusal = await Assert.ThrowsAsync<S3Exception>(() => CreateAsync(_index, "mine"));

        Assert.Equal(("PreconditionFailed", false), (refusal.Code, _store.Apply(delayed!).Succeeded));
        Assert.Equal(("theirs", 1), await StateAsync());
    }

    [Fact]
    public async Task If_the_store_stays_down_the_answer_says_that_the_outcome_is_unknown()
    {
        _store.Faults.Enqueue(transaction => Task.FromResult(_store.Apply(transaction)));
        _store.IsDown = true;

        Assert.Equal("OutcomeUnknown", (await Assert.ThrowsAsync<S3Exception>(() => CreateAsync(_index, "mine"))).Code);
    }

    [Fact]
    public async Task A_publication_is_committed_with_its_object_or_not_at_all()
    {
        var publishing = new InfoTransaction([new("muster/web_1", 0)], [new("muster/web_1", [1])]);
        var publication = new Publication(Checksum.Empty, _ => Task.FromResult(publishing), _ => Task.CompletedTask);
        _store.Faults.Enqueue(_ => CreateAsync(_rival, "theirs"));

        await Assert.ThrowsAsync<S3Exception>(() => CreateAsync(_index, "mine", publication));
        Assert.Null(await _store.GetAsync("muster/web_1", Cancel));

        await _index.ChangeAsync("shop", ["k"], _ => RecordOf("mine"), Cancel, publication);
        Assert.NotNull(await _store.GetAsync("muster/web_1", Cancel));
    }

    private static ObjectRecord RecordOf(string etag) =>
        new()
        {
            Key = "k",
            Checksum = $"{Checksum.Empty}",
            Etag = etag,
        };

    /// <summary>As a put with If-None-Match, which would fail on its own object if it were simply repeated.</summary>
    private static Task CreateAsync(ObjectIndex index, string etag, Publication? publication = null) =>
        index.ChangeAsync(
            "shop",
            ["k"],
            existing => existing is null ? RecordOf(etag) : throw S3Exception.PreconditionFailed(),
            Cancel,
            publication
        );

    private async Task<(string Etag, int Objects)> StateAsync() =>
        ((await _index.GetAsync("shop", "k", Cancel)).Etag, (await _index.GetBucketAsync("shop", Cancel)).Objects);

    /// <summary>Ten seconds pass between two readings.</summary>
    private sealed class FastClock : TimeProvider
    {
        private long _seconds;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Interlocked.Add(ref _seconds, 10);
    }
}
