namespace Crux.Launcher.Launching;

/// <summary>Finds the processes that have stopped sending pulses. It does no IO.</summary>
/// <remarks>It counts looks and not time, so that nobody is blamed for a pause of the launcher or of the whole machine.</remarks>
internal sealed class PulseWatch
{
    public const int LookPeriodMs = 2_000;

    /// <summary>A process is silent after so many looks without a pulse. It gets more for its first.</summary>
    public const int MaxMissedLooks = 7,
        MaxMissedAtStart = 30;

    private readonly Dictionary<int, int> _looksLeft = [];

    /// <summary>When <see cref="Look"/> has work next.</summary>
    public long DueMs
    {
        get => _looksLeft.Count == 0 ? long.MaxValue : field;
        private set;
    }

    /// <summary>Begins to watch a process that has sent no pulse yet.</summary>
    public void Expect(int pid) => _looksLeft[pid] = MaxMissedAtStart;

    public void NotePulse(int pid) => _looksLeft[pid] = MaxMissedLooks;

    public void Forget(int pid) => _looksLeft.Remove(pid);

    /// <summary>Returns the processes that are silent, and forgets them.</summary>
    public List<int> Look(long nowMs)
    {
        if (nowMs < DueMs)
            return [];
        DueMs = nowMs + LookPeriodMs;
        foreach (var pid in _looksLeft.Keys.ToList())
            _looksLeft[pid]--;
        var silent = _looksLeft.Where(it => it.Value <= 0).Select(it => it.Key).ToList();
        silent.ForEach(Forget);
        return silent;
    }
}
