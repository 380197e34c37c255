using Grpc.Core;

namespace Crux.Client.Attempts;

/// <summary>
/// The response headers of a call that may take several attempts. Once the caller has asked for them and an attempt has received them,
/// the call is committed to that attempt (gRFC A6). Thread-safe.
/// </summary>
internal sealed class CallHeaders(CallNote note)
{
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<Metadata> _shown = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Func<Task<Metadata>>? _attempt;
    private bool _isAsked;

    /// <summary>The caller asks for the headers.</summary>
    public Task<Metadata> AskAsync()
    {
        Func<Task<Metadata>>? attempt;
        lock (_lock)
            (attempt, _isAsked) = (_isAsked ? null : _attempt, true);
        if (attempt is not null && !_shown.Task.IsCompleted)
            _ = ShowAsync(attempt);
        return _shown.Task;
    }

    /// <summary>A new attempt has started.</summary>
    public void Follow(Func<Task<Metadata>> attempt)
    {
        lock (_lock)
        {
            _attempt = attempt;
            if (!_isAsked)
                return;
        }
        _ = ShowAsync(attempt);
    }

    /// <summary>Gives up the current attempt for a retry; false if the call is committed to it.</summary>
    public bool TryDrop()
    {
        lock (_lock)
        {
            if (_isAsked && note.HasHeaders)
                return false;
            (_attempt, note.HasHeaders) = (null, false);
            return true;
        }
    }

    /// <summary>The call has its final outcome. Headers that were shown before stay.</summary>
    public void Settle(Task<Metadata> outcome)
    {
        _shown.TrySetFromTask(outcome);
        // Observed: a caller that never asks must not get an unobserved exception.
        _ = (outcome.Exception, _shown.Task.Exception);
    }

    private async Task ShowAsync(Func<Task<Metadata>> attempt)
    {
        var headers = attempt();
        await ((Task)headers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            if (headers.IsCompletedSuccessfully && note.HasHeaders && ReferenceEquals(attempt, _attempt))
                _shown.TrySetFromTask(headers);
        }
    }
}
