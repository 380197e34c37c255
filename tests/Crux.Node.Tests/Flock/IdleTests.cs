using System.Diagnostics;

namespace Crux.Node.Tests.Flock;

[Collection(nameof(MeasuredAlone))]
public sealed class IdleTests
{
    /// <summary>
    /// Of one node in a second. Measured: 8 to 10. Three of these are beats, and four to five those that bring the first generation of keys,
    /// which comes just now: a minute later it is quieter.
    /// </summary>
    private const double MostDatagrams = 14;

    /// <summary>
    /// Of one core, for all fifty. Measured: 20 % on two cores, and 33 % while others fought for their caches. A single loop that turns
    /// without rest takes a core by itself, and that is what is looked for: how fast the machine is must not decide.
    /// </summary>
    private const double MostOfACore = 0.6;

    [Fact]
    [Trait("Length", "Long")]
    public async Task Fifty_nodes_at_rest_cost_little()
    {
        await using var flock = TestFlock.OnLoopback(9, 50);
        await flock.StartAsync(TestContext.Current.CancellationToken);
        // Until the group has covered the range often enough to back off, it still looks for others.
        await Probed(flock, TestContext.Current.CancellationToken);
        using var span = new PeriodicTimer(TimeSpan.FromSeconds(8));
        var (cpu, clock, sent, kinds) = (Process.GetCurrentProcess().TotalProcessorTime, Stopwatch.StartNew(), Sent(flock), Kinds(flock));
        await span.WaitForNextTickAsync(TestContext.Current.CancellationToken);
        var share = (Process.GetCurrentProcess().TotalProcessorTime - cpu) / clock.Elapsed;
        var datagrams = (Sent(flock) - sent) / clock.Elapsed.TotalSeconds / flock.Nodes.Count;
        TestContext.Current.SendDiagnosticMessage($"{share:P1} of a core, {datagrams:F1} datagrams a second from each of {flock.Nodes.Count}");
        foreach (var (kind, (before, after)) in kinds.Zip(Kinds(flock)).Index())
        {
            if (after > before)
                TestContext.Current.SendDiagnosticMessage($"kind {kind}: {(after - before) / clock.Elapsed.TotalSeconds / flock.Nodes.Count:F2}");
        }
        Assert.InRange(datagrams, 1, MostDatagrams);
        Assert.InRange(share, 0, MostOfACore);
    }

    private static long Sent(TestFlock flock) => flock.Nodes.Sum(node => node.Driver.Traffic.DatagramsSent);

    private static long[] Kinds(TestFlock flock) => [.. Enumerable.Range(0, 64).Select(kind => flock.Nodes.Sum(node => node.Driver.Counters.DatagramsOf(kind)))];

    private static async Task Probed(TestFlock flock, CancellationToken cancellationToken)
    {
        using var glance = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        var probed = -1L;
        for (var now = 0L; now - probed > 10; now = flock.Nodes.Sum(node => node.Driver.Counters.Probed))
        {
            probed = now;
            await glance.WaitForNextTickAsync(cancellationToken);
        }
    }
}
