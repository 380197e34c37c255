using Crux.Contracts.Instances;
using Crux.Picket;
using Crux.Plumbing;
using Crux.Scheduling;

namespace Crux.Placement.Dean;

/// <summary>Looks whether the paths of <see cref="Duties.Survey"/> hold files.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class MountSurveyor(IPicket picket, TimeProvider time, Wakeup changed)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly Wakeup _wakeup = new(time);
    private Dictionary<string, bool?> _answers = [];

    /// <summary>An answer is forgotten with its duty, so the next question gets a fresh one.</summary>
    public void Take(Duties duties)
    {
        lock (_gate)
            _answers = duties.Survey.Distinct().ToDictionary(path => path, _answers.GetValueOrDefault);
        _wakeup.Set();
    }

    public void AddTo(DeanReport report)
    {
        lock (_gate)
            report.Surveyed.Add(
                _answers.Where(it => it.Value is not null).ToDictionary(it => it.Key, it => it.Value is true)
            );
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            List<string> open;
            lock (_gate)
                open = [.. _answers.Where(it => it.Value is null).Select(it => it.Key)];
            foreach (var path in open)
                await AnswerAsync(path, cancellationToken);
            await _wakeup.WaitAsync(open.Count > 0 ? RetryDelay : Timeout.InfiniteTimeSpan, cancellationToken);
        }
    }

    private async Task AnswerAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            var state = await picket.InspectMountAsync(new() { Source = path, ReadOnly = true }, cancellationToken);
            lock (_gate)
            {
                if (_answers.ContainsKey(path))
                    _answers[path] = state.HasFiles;
            }
            changed.Set();
        }
        catch (InstanceRefusedException)
        {
            // No answer is better than "empty": the data may be here.
        }
    }
}
