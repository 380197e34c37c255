using System.Net.Sockets;
using Crux.Picket.Linux;
using Crux.Picket.Protocol;

namespace Crux.Picket.Launching;

/// <summary>Keeps the instances of one api and index suspended, until the caller has finished or gone, or the limit is reached.</summary>
internal static class FreezeSession
{
    /// <summary>Begins the refusal at the limit.</summary>
    public const string TooLong = "The last pass did not end within";

    private const long MaxLimitMs = 3_600_000;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100);

    /// <summary>It returns normally only if nothing ran between its first reply and the caller's "proceed".</summary>
    /// <exception cref="InstanceRefusedException">Something may have written to the volumes.</exception>
    public static void Run(InstanceTable table, VolumePrograms programs, FreezeCall call, NetworkStream caller)
    {
        using var held = table.LockVolumes(call.Owner);
        var users = table.All.Where(instance => OwnerOf(instance.Spec) == call.Owner).Select(it => (Instance: it, it.View.State.Runs)).ToList();
        if (users.Exists(it => it.Instance.View.State.Phase == InstancePhase.Stopping))
            throw new InstanceRefusedException("The instance is stopping.");
        var trees = users.Select(it => it.Instance.Tree).OfType<ProcessTree>().ToList();
        var endMs = Libc.BootMs + Math.Clamp(call.LimitMs, 0, MaxLimitMs);
        // Without a cgroup the members are found by uid, which the program that takes the snapshot has too.
        using var suspension = new Suspension(() => [.. trees.SelectMany(tree => tree.Members().Where(pid => tree.Cgroup.Exists || !programs.Has(pid)))]);
        suspension.Begin(endMs);
        caller.Write(Wire.Frame(new Reply()));
        for (var isAsked = false; !isAsked;)
        {
            var left = TimeSpan.FromMilliseconds(Math.Clamp(endMs - Libc.BootMs, 0, LookPeriod.TotalMilliseconds));
            isAsked = caller.Socket.Poll(left, SelectMode.SelectRead);
            if (!suspension.IsIntact || users.Exists(it => it.Instance.View.State.Runs != it.Runs))
                throw new InstanceRefusedException("The instance was stopped, started or continued while it was frozen.");
            if (!isAsked && Libc.BootMs >= endMs)
                throw new InstanceRefusedException($"{TooLong} {call.LimitMs / 1000} s, so the instance runs on.");
        }
        Wire.ReadRequest(caller);
    }

    /// <summary>Delays a command inside an instance while that is frozen.</summary>
    public static void WaitForEnd(InstanceTable table, string id)
    {
        if (table.Find(id) is { } instance && OwnerOf(instance.Spec) is { } owner)
            table.LockVolumes(owner).Dispose();
    }

    /// <summary>Whose volumes an instance has, also as a sidecar; null if it has none.</summary>
    public static string? OwnerOf(InstanceSpec spec) =>
        SidecarRules.AllVolumesOf(spec).FirstOrDefault() is { } volume ? SidecarRules.IdOf(spec, volume).Owner : null;
}
