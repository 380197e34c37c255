namespace Crux.System.Tests.Lab;

/// <summary>Limits the rate of a lab's links.</summary>
internal static class LinkShaping
{
    /// <summary>Gives each host's link this rate in both directions, with one queue of 50 ms that knows no priorities.</summary>
    public static async Task ShapeAsync(this NetLab lab, int megabits, CancellationToken cancellationToken)
    {
        string[] Arguments(string device) => ["qdisc", "replace", "dev", device, "root", "tbf", "rate", $"{megabits}mbit", "burst", "256kb", "latency", "50ms"];
        foreach (var tc in lab.Hosts.SelectMany(host => new[] { host.Start("tc", "tc", Arguments("eth0")), lab.Start("tc", "tc", Arguments(host.Port)) }))
        {
            if (await tc.WaitForExitAsync(LabFlock.Patience, cancellationToken) != 0)
                throw new InvalidOperationException(tc.Story);
        }
    }
}
