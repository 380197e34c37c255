using Crux.Contracts.Instances;

namespace Crux.Launcher.Launching;

/// <summary>What a sidecar shares with its main instance. It does no IO.</summary>
internal static class SidecarRules
{
    /// <summary>Whether it is a sidecar in the network of its main instance.</summary>
    public static bool SharesNetwork(InstanceSpec spec) => spec.Beside is { OwnNetwork: false };

    /// <summary>The id under which the launcher keeps the instance's private network.</summary>
    public static string NetworkOf(InstanceSpec spec) => SharesNetwork(spec) ? spec.Beside.Id : spec.Id;

    /// <summary>Gives a sidecar the network and the lease of its main instance.</summary>
    public static void Inherit(Launcher.Protocol.StartCall sidecar, Instance main)
    {
        sidecar.Spec.PrivateNetwork = main.Spec.PrivateNetwork || sidecar.Spec.Beside.OwnNetwork;
        sidecar.Spec.Exclusive = main.Spec.Exclusive;
        sidecar.LeaseBootMs = main.LeaseMs;
    }

    /// <summary>Why the sidecar can't run beside <paramref name="main"/>; null if it can.</summary>
    public static string? FindProblem(InstanceSpec sidecar, InstanceSpec main, bool isIsolating)
    {
        var name = sidecar.Beside.Service;
        var isNamed =
            InstanceName.Parse(main.Instance).Api == name
            && HordeNames.HordeOf(name) == HordeNames.HordeOf(sidecar.Instance);
        if (
            !isNamed
            || main.Index != sidecar.Index
            || main.Beside is not null
            || sidecar.Volumes.Count > 0
            || sidecar.PrivateNetwork != sidecar.Beside.OwnNetwork
        )
            return $"It can't be a sidecar of {main.Id}.";
        if (
            sidecar.Beside.Volumes.FirstOrDefault(shared => main.Volumes.All(own => own.Name != shared.Name)) is
            { } missing
        )
            return $"The running version of {name} has no volume '{missing.Name}'.";
        if (sidecar.Beside.Volumes.Count > 0 && !isIsolating)
            return "'volume … of' needs a launcher that runs as root. Run 'systemctl enable --now fulcrum-launcher'.";
        return main.PrivateNetwork && SharesNetwork(sidecar) && (sidecar.Uses.Count > 0 || sidecar.SelfRegistering)
            ? $"In the private network of {name}, a sidecar can neither have 'uses' nor be a service with the Crux library."
            : null;
    }
}
