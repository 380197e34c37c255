namespace Crux.System.Tests.Lab;

/// <summary>Limits and measures the links of a lab.</summary>
internal static class LinkShaping
{
    public static long ReceivedBytes(this LabHost host) => ReadCounter(host, column: 1);

    public static long SentBytes(this LabHost host) => ReadCounter(host, column: 9);

    /// <summary>Gives each host's link this rate in both directions, with one queue of 50 ms that knows no priorities.</summary>
    public static async Task ShapeAsync(this NetLab lab, int megabits, CancellationToken cancellationToken)
    {
        string[] Arguments(string device) =>
            [
                "qdisc",
                "replace",
                "dev",
                device,
                "root",
                "tbf",
                "rate",
                $"{megabits}mbit",
                "burst",
                "256kb",
                "latency",
                "50ms",
            ];
        foreach (
            var tc in lab.Hosts.SelectMany(host =>
                new[] { host.Start("tc", "tc", Arguments("eth0")), lab.Start("tc", "tc", Arguments(host.Port)) }
            )
        )
        {
            if (await tc.WaitForExitAsync(LabFlock.Patience, cancellationToken) != 0)
                throw new InvalidOperationException(tc.Story);
        }
    }

    private static long ReadCounter(LabHost host, int column)
    {
        var lines = File.ReadLines($"/proc/{host.SpacePid}/net/dev");
        var columns = lines
            .Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
            .Single(it => it[0] == "eth0");
        return long.Parse(columns[column], provider: null);
    }
}
