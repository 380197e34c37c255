using Crux.Contracts.Instances;

namespace Crux.Launcher.Launching;

/// <summary>The sidecars that have not stopped, by the id of their main instance.</summary>
/// <remarks>Thread-safe. A main instance calls its sidecars under its own lock, so a sidecar must never take that one.</remarks>
public sealed class SidecarTable
{
    private readonly Dictionary<string, Instance[]> _byMain = [];

    public void Add(Instance sidecar)
    {
        lock (_byMain)
            _byMain[sidecar.Spec.Beside.Id] = [.. Running(sidecar.Spec.Beside.Id), sidecar];
    }

    /// <summary>The sidecars of an exclusive instance run under its lease.</summary>
    public void ExtendLeases(string main, long untilMs) =>
        Array.ForEach(Of(main), sidecar => sidecar.ExtendLease(untilMs));

    public Instance[] Of(string main)
    {
        lock (_byMain)
            return [.. Running(main)];
    }

    /// <summary>Asks the sidecars of an instance to stop, and returns whether all have.</summary>
    public bool TryStopAll(string main, bool isShutdown)
    {
        Instance[] running;
        lock (_byMain)
        {
            running = [.. Running(main)];
            if (running.Length == 0)
                _byMain.Remove(main);
        }
        Array.ForEach(running, sidecar => sidecar.Stop(isShutdown));
        return running.Length == 0;
    }

    private IEnumerable<Instance> Running(string main) =>
        _byMain.GetValueOrDefault(main, []).Where(sidecar => sidecar.View.State.Phase != InstancePhase.Stopped);
}
