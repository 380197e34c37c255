using Crux.Contracts;
using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Store;

namespace Crux.Placement.Replicas;

/// <summary>Reads one folder's <see cref="ReplicaSet"/> without holding up its caller, who has things to do while group info is away.</summary>
/// <remarks>Not thread-safe.</remarks>
/// <param name="changed">Called when a late answer has come, and when the set has changed.</param>
internal sealed class SetReader(string owner, IGroupInfo info, MonotonicClock clock, Action changed)
{
    /// <summary>So long a caller waits for an answer. The read goes on after that.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(200);

    /// <summary>After so long without an answer, group info counts as away.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan WatchPause = TimeSpan.FromSeconds(1);

    private readonly string _key = IntentKeys.Replicas + owner;
    private Task<InfoEntry?>? _reading;
    private Instant _askedAt;
    private bool _hasAnswered;

    /// <summary>Null until it has been read, and if there is none.</summary>
    public ReplicaSet? Set { get; private set; }

    public long Revision { get; private set; }

    public bool HasStore => _hasAnswered && (_reading is null || clock.Now() - _askedAt < AnswerLimit);

    /// <summary>Whether the last answer is that of a read that the last call has begun.</summary>
    public bool IsFresh { get; private set; }

    public async Task ReadAsync(CancellationToken cancellationToken)
    {
        IsFresh = _reading is null;
        if (_reading is null)
        {
            _askedAt = clock.Now();
            _reading = info.GetAsync(_key, cancellationToken);
            await ((Task)_reading)
                .WaitAsync(Patience, clock.Time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!_reading.IsCompleted)
                _ = _reading.ContinueWith(_ => changed(), TaskScheduler.Default);
        }
        IsFresh &= _reading.IsCompletedSuccessfully;
        if (_reading.IsCompleted)
            await TakeAsync(_reading);
    }

    /// <summary>Takes what the caller has stored. A read from before that is dropped.</summary>
    public void Take(ReplicaSet stored, long revision)
    {
        Set = stored;
        Revision = revision;
        _reading = null;
        _hasAnswered = true;
    }

    public async Task WatchAsync(CancellationToken cancellationToken)
    {
        for (; ; await Task.Delay(WatchPause, clock.Time, cancellationToken))
        {
            try
            {
                var from = (await info.ListAsync(_key, cancellationToken)).Revision;
                changed();
                await foreach (var _ in info.WatchAsync(_key, from, cancellationToken))
                    changed();
            }
            catch (GroupInfoException)
            {
                // The caller learns of that from its own reads.
            }
        }
    }

    private async Task TakeAsync(Task<InfoEntry?> reading)
    {
        _reading = null;
        try
        {
            var entry = await reading;
            Set = entry is null ? null : ReplicaSet.Parser.TryParse(entry.Value.Span);
            Revision = entry?.Revision ?? 0;
            _hasAnswered = true;
        }
        catch (GroupInfoException)
        {
            _hasAnswered = false;
        }
    }
}
