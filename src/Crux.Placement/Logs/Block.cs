namespace Crux.Placement.Logs;

/// <summary>A block of the archive, without its lines.</summary>
/// <param name="End">The position after it in its file.</param>
internal sealed record Block(BlockHeader Header, long End)
{
    public int Lines => Header.RunLines.Sum();

    /// <summary>The time of each run of lines. A clock may have been set back between two.</summary>
    public IEnumerable<long> RunTimes
    {
        get
        {
            var time = 0L;
            foreach (var step in Header.RunSteps)
                yield return time += step;
        }
    }

    public long[] ListLineTimes()
    {
        var times = GC.AllocateUninitializedArray<long>(Lines);
        var (at, time) = (0, 0L);
        for (var run = 0; run < Header.RunLines.Count; run++)
        {
            time += Header.RunSteps[run];
            times.AsSpan(at, Header.RunLines[run]).Fill(time);
            at += Header.RunLines[run];
        }
        return times;
    }
}
