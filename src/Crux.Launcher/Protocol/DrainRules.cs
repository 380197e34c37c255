using Crux.Contracts.Instances;

namespace Crux.Launcher.Protocol;

/// <summary>Which connections delay the stop signal of an instance. The router and the gateway both follow this.</summary>
public static class DrainRules
{
    /// <summary>A connection without data for so long is idle.</summary>
    public static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(1);

    /// <summary>Nothing serves until an instance that stops first has stopped, so its callers' pools must not prolong that.</summary>
    public static bool WaitsForIdle(InstanceSpec spec)
    {
        var stopsFirst =
            spec.Exclusive
            || spec.StopFirst
            || spec.Volumes.Count > 0
            || spec.Ports.Any(port => (spec.PrivateNetwork ? port.Published : port.Number) > 0);
        return !stopsFirst || spec.HasDrainWithinMs;
    }
}
