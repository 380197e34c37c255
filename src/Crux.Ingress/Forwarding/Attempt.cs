using System.Diagnostics;
using Crux.Ingress.Serving;
using Microsoft.AspNetCore.Http;

namespace Crux.Ingress.Forwarding;

/// <summary>Keeps the books of one try of one request, and decides whether it counts against the instance. It does no IO.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="waiting">It has a place there, which it gives back when the answer begins.</param>
internal sealed class Attempt(InstanceCounter counter, WaitingRequests waiting)
{
    /// <summary>If a client gives up after so long, and the instance has answered nobody meanwhile, that counts as a time-out.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private long _sentAt;
    private bool _isFirst,
        _isSettled,
        _hasFailed;

    /// <summary>When the head of the answer came, by <see cref="Stopwatch"/>; 0 if none did.</summary>
    public long AnsweredAt { get; private set; }

    /// <summary>Why the instance took no connection; null if it did.</summary>
    public string? Problem { get; set; }

    /// <summary>The answer to a client that has failed.</summary>
    public int ClientStatus { get; set; } = StatusCodes.Status400BadRequest;

    /// <summary>The client has sent all, so only from now on does a rollout wait for the answer.</summary>
    public void NoteSent()
    {
        lock (_gate)
        {
            if (_isSettled || _sentAt != 0)
                return;
            _sentAt = Stopwatch.GetTimestamp();
            _isFirst = counter.Begin();
        }
    }

    public void NoteAnswer(int status)
    {
        lock (_gate)
        {
            counter.AnsweredAt = AnsweredAt = Stopwatch.GetTimestamp();
            // 501 and 505 are about the method and the version that the client chose.
            _hasFailed = status is >= 500 and < 600 and not (501 or 505);
            Settle();
            counter.Answer(_isFirst, _hasFailed);
        }
    }

    /// <summary>Call it once.</summary>
    public void End(Ending ending)
    {
        lock (_gate)
        {
            var hasFailed = ending is Ending.Undelivered or Ending.Lost or Ending.Failed or Ending.TimedOut;
            if (_isSettled)
            {
                if (hasFailed && !_hasFailed)
                    counter.Fail();
                return;
            }
            Settle();
            if (hasFailed || (ending == Ending.ClientLeft && IsInstanceSilent()))
                counter.Answer(_isFirst, hasFailed: true);
            else
                counter.Withdraw(_isFirst);
        }
    }

    private bool IsInstanceSilent() =>
        _sentAt != 0 && counter.AnsweredAt < _sentAt && Stopwatch.GetElapsedTime(_sentAt) >= Patience;

    private void Settle()
    {
        _isSettled = true;
        waiting.Leave();
    }
}
