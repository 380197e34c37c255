using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Healing;

/// <summary>Counts the crashes of one instance since it last served for a while.</summary>
internal sealed class CrashCount
{
    /// <summary>So many crashes in a row make an instance one that keeps crashing.</summary>
    public const int Limit = 3;

    /// <summary>An instance that has served for this long without a crash is well again.</summary>
    public static readonly TimeSpan StableTime = TimeSpan.FromMinutes(1);

    private int _forgiven,
        _crashes;
    private Instant _stableAt = Instant.Never;

    // A new proctor can't tell when the earlier crashes were.
    public CrashCount(PlacedInstance instance) =>
        _forgiven = _crashes =
            Of(instance) is var crashes && instance.IsServing ? crashes
            : crashes <= Limit ? 0
            : crashes - 1;

    /// <summary>Null unless it keeps crashing.</summary>
    public Instant? CrashingSince { get; private set; }

    public bool IsStable { get; private set; }

    /// <summary>When it becomes stable if nothing happens.</summary>
    public Instant Due => IsStable ? Instant.Never : _stableAt;

    /// <summary>How often its process has ended.</summary>
    public static int Of(PlacedInstance instance) =>
        (instance.Report?.Status.Restarts ?? 0) + (instance.State == InstanceStates.Backoff ? 1 : 0);

    public void Observe(PlacedInstance instance, Instant now)
    {
        if (instance.Report is null)
            return;
        var crashes = Of(instance);
        if (!instance.IsServing || crashes != _crashes)
            _stableAt = Instant.Never;
        if (instance.IsServing && _stableAt == Instant.Never)
            _stableAt = now + StableTime;
        _crashes = crashes;
        IsStable = now >= _stableAt;
        // The launcher counts from 0 again after a reboot.
        if (IsStable || crashes < _forgiven)
            _forgiven = crashes;
        CrashingSince = crashes - _forgiven >= Limit ? CrashingSince ?? now : null;
    }
}
