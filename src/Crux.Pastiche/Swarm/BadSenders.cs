using Crux.Contracts.Files;

namespace Crux.Pastiche.Swarm;

/// <summary>Names the nodes that sent wrong bytes, in the log and in <c>crux status</c>.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class BadSenders(TimeProvider time, PasticheReporter reporter)
{
    /// <summary>Nodes with a warning. The oldest warning makes room.</summary>
    private const int MaxNamed = 5;

    private static readonly TimeSpan WarnFor = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private volatile (string Name, Checksum Sum, long At)[] _latest = [];

    public IEnumerable<string> Warnings =>
        _latest
            .Where(it => time.GetElapsedTime(it.At) < WarnFor)
            .Select(it =>
                $"Node {it.Name} sent wrong bytes, and was dropped from the transfer. Check its disk, and run 'crux files verify {it.Sum}'."
            );

    public void Add(string name, Checksum sum)
    {
        reporter.WrongBytes(name, sum);
        lock (_gate)
            _latest =
            [
                .. _latest.Where(it => it.Name != name).TakeLast(MaxNamed - 1),
                (name, sum, time.GetTimestamp()),
            ];
    }
}
