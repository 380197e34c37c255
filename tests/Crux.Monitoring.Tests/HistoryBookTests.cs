using Crux.Monitoring.History;

namespace Crux.Monitoring.Tests;

public sealed class HistoryBookTests
{
    private const long Step = HistoryPoints.StepMs,
        Start = 1_000 * Step;

    private static ProcessReading Web(
        string process,
        long startedUnixMs,
        double cpuSeconds,
        (long, long)? calls = null
    ) => new("web1", process, startedUnixMs, cpuSeconds, MemoryBytes: 100, calls);

    [Fact]
    public void A_step_has_what_was_used_in_it_also_across_a_restart_of_the_process()
    {
        var book = new HistoryBook();
        book.Begin(Start, [Web("old", 0, 900)]);
        book.EndStep(Start + Step, [Web("old", 0, 907.5, (5_000, 40))]);
        book.AddRouted("web1", 7, 1);
        book.EndStep(Start + (2 * Step), [Web("old", 0, 907.5, (5_030, 42))]);
        book.EndStep(Start + (3 * Step), [Web("new", Start + (2 * Step) + 1, 3, (4, 0))]);
        Assert.Equal(
            [(0.5f, 0L, 0L, 0L), (0f, 30L, 2L, 7L), (0.2f, 4L, 0L, 0L)],
            book.Of("web1").Select(it => (it.Cpu, it.Served, it.ServedErrors, it.Routed))
        );
    }

    [Fact]
    public void A_step_without_instances_is_a_gap_and_an_hour_later_nothing_is_kept()
    {
        var book = new HistoryBook();
        book.Begin(Start, []);
        for (var step = 1; step <= 300; step++)
            book.EndStep(Start + (step * Step) + 40, step == 290 ? [] : [Web("one", 0, step)]);
        Assert.Equal(239, book.Of("web1").Count);
        Assert.DoesNotContain(book.Of("web1"), it => it.UnixMs == Start + (290 * Step));

        var restarted = new HistoryBook();
        restarted.Import(book.Export());
        Assert.Equal(book.Of("web1"), restarted.Of("web1"));
        restarted.EndStep(Start + (300 * Step) + HistoryPoints.KeptMs, []);
        Assert.True(restarted.IsEmpty);
    }

    [Fact]
    public void A_clock_that_is_set_back_counts_no_step_twice()
    {
        var book = new HistoryBook();
        foreach (var step in new[] { 1, 2, 3, 2, 3 })
            book.EndStep(Start + (step * Step), [Web("one", 0, 0)]);
        Assert.Equal([1, 1, 1], HistoryPoints.Sum(book.Of("web1")).Select(it => it.Instances));
    }

    [Fact]
    public void A_node_keeps_a_limited_number_of_services()
    {
        var book = new HistoryBook();
        book.EndStep(
            Start,
            [
                .. Enumerable
                    .Range(0, HistoryBook.MaxServices + 5)
                    .Select(i => new ProcessReading($"s{i}", $"{i}", 0, 0, 0)),
            ]
        );
        Assert.Equal(HistoryBook.MaxServices, book.Export().Services.Count);
    }
}
