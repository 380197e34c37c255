namespace Crux.Node.Flock;

/// <summary>A thread as the scheduler knows it.</summary>
internal interface IScheduledThread
{
    /// <summary>The processor time that it has taken.</summary>
    TimeSpan Used { get; }

    /// <summary>
    /// Gives it the nice value <paramref name="to"/>, -20 to 0, which threads that it starts don't inherit. False, and nothing is changed, where that is not
    /// allowed, or where it is not an ordinary thread of <paramref name="from"/>: who chose a priority for this process meant it.
    /// </summary>
    bool TryChangeNice(int from, int to);
}
