using System.Collections.Concurrent;
using System.Threading.Channels;
using Crux.Documents;
using Crux.Plumbing;
using Crux.Protos.Apps;
using Crux.Store.Wire;

namespace Crux.Store.Manifests;

/// <summary>A local process that follows its manifest.</summary>
internal sealed class SettingsReader(string app, string name)
{
    /// <summary>With this many messages unsent, new values wait and questions go unanswered.</summary>
    private const int MaxQueued = 4;

    /// <summary>An answer is cut to this many layers of this length.</summary>
    private const int MaxLayers = 16,
        MaxLayerLength = 100;

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<long, TaskCompletionSource<FollowRequest>> _questions = new();
    private long _lastQuestion;

    public string App => app;

    public Channel<FollowReply> Outbox { get; } = Channel.CreateBounded<FollowReply>(MaxQueued);

    /// <summary>Asks the process which layers of its configuration have a key.</summary>
    public async Task<ProcessLayers> AskAsync(
        string node,
        string key,
        MonotonicClock clock,
        CancellationToken cancellationToken
    )
    {
        var id = Interlocked.Increment(ref _lastQuestion);
        var answer = _questions[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            if (
                Outbox.Writer.TryWrite(
                    new FollowReply
                    {
                        Question = new LayerQuestion { Id = id, Key = ManifestRules.PathOf(key) },
                    }
                )
            )
                await ChangeSignal.WaitAsync(answer.Task, AnswerLimit, clock, cancellationToken);
            var told = answer.Task.IsCompleted ? await answer.Task : null;
            var layers = told?.Layers.Take(MaxLayers)
                .Select(layer => string.Concat(layer.EnumerateRunes().Take(MaxLayerLength)))
                ?? [];
            return new ProcessLayers
            {
                Node = node,
                Name = name,
                Answered = told is not null,
                Version = told?.Version ?? 0,
                Layers = { layers },
            };
        }
        finally
        {
            _questions.TryRemove(id, out _);
        }
    }

    public void Take(FollowRequest answer) => _questions.GetValueOrDefault(answer.Question)?.TrySetResult(answer);
}
