using System.Net;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;

namespace Crux.Launcher.Launching;

/// <summary>Keeps the ports of one instance usable. Another program may take one while no process of the instance runs.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class InstancePorts(LauncherSite site, StoredSpec stored, InstanceFolder folder, InstanceFiles files)
{
    private bool _isUnsaved;

    /// <summary>Before a restart: replaces the chosen ports that are taken, in the spec, its files and <paramref name="state"/>.</summary>
    /// <exception cref="InstanceRefusedException">A fixed port is taken, or no port is free.</exception>
    /// <exception cref="IOException">The disk refuses. The next call writes again.</exception>
    public void Renew(InstanceState state)
    {
        var spec = stored.Start.Spec;
        // A private network holds its published ports all the time.
        foreach (var port in spec.Ports.Where(_ => !spec.PrivateNetwork))
        {
            var old = stored.Ports[port.Name];
            var number = site.Ports.Renew(spec, port, IPAddress.Parse(stored.Start.NodeAddress), old);
            if (number == old)
                continue;
            site.Log($"Port {old} of {spec.Id} is in use, so it gets port {number}.");
            (stored.Ports[port.Name], state.Ports[port.Name], _isUnsaved) = (number, number, true);
        }
        if (!_isUnsaved)
            return;
        // Before the process starts: a later launcher takes its ports from the spec.
        site.Ports.Save();
        files.Write();
        folder.WriteSpec(stored);
        _isUnsaved = false;
    }
}
