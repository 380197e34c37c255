using Crux.Launcher.Launching;
using Crux.Picket.Kernel;

namespace Crux.Picket.Tests;

public sealed class MonitoringTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crux-picket").FullName;

    [Fact]
    public void Lines_keep_their_times_across_segments_and_a_restart()
    {
        const long Edge = OutputLog.SegmentBytes;
        var times = new OutputTimes(_folder);
        foreach (var (offset, unixMs) in new[] { (Edge - 6, 100), (Edge - 2, 200), (Edge, 300), (Edge + 4, 400) })
            times.Add(offset, unixMs);

        times = new OutputTimes(_folder);
        Assert.Equal([0, 100, 100, 200, 300, 400], times.OfLines("-\na\nb\nccc\nd\ne"u8, Edge - 8));
        Assert.Equal(
            [Edge - 6, Edge - 2, Edge + 4, Edge + 5],
            new[] { 1, 200, 301, 401 }.Select(unixMs => times.Find(unixMs, 0, Edge + 5))
        );

        times.Add(2 * Edge, 500);
        times.Remove(0);
        Assert.Equal(2, Directory.GetFiles(_folder).Length);
    }

    [Theory]
    [InlineData("cpu.stat", "usage_usec 2500000\nuser_usec 1", "memory.current")]
    [InlineData("cpuacct.usage", "2500000000\n", "memory.usage_in_bytes")]
    public void Usage_is_read_from_cgroups_of_both_versions(string cpuFile, string cpu, string memoryFile)
    {
        foreach (
            var (name, text) in new[]
            {
                (cpuFile, cpu),
                (memoryFile, "9000\n"),
                ("memory.stat", "active_file 5\ninactive_file 1000\n"),
            }
        )
            File.WriteAllText(Path.Combine(_folder, name), text);
        Assert.Equal((2.5, 8000), UsageReader.Read([_folder], () => []));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
