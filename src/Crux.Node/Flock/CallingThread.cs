using Crux.Linux;
using Crux.Listening;

namespace Crux.Node.Flock;

/// <summary>Whichever thread calls, on 64-bit Linux, where each has a priority of its own: sched(7).</summary>
internal sealed class CallingThread : IScheduledThread
{
    public TimeSpan Used => ThreadTime.Read();

    public bool TryChangeNice(int from, int to) => ThreadNice.TryChange(from, to);
}
