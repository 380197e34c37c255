using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Keeps all instances that write to some storage suspended, until the caller has finished or gone, or the limit is reached.</summary>
public static class FreezeSession
{
    /// <summary>Begins the refusal at the limit.</summary>
    public const string TooLong = "The last pass did not end within";

    private const long MaxLimitMs = 3_600_000;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(100);

    /// <summary>It returns normally only if nothing ran between its first reply and the caller's "proceed".</summary>
    /// <exception cref="InstanceRefusedException">Something may have written to the volumes.</exception>
    public static void Run(InstanceTable table, VolumePrograms programs, FreezeCall call, NetworkStream caller)
    {
        var storage = new StorageUse(call.Owner, call.Paths);
        var owners = table.LiveSpecs.Where(storage.IsWrittenBy).SelectMany(StorageUse.OwnersOf).Append(call.Owner);
        using var held = table.LockVolumes(owners);
        Freeze(table, programs, storage, call.LimitMs, caller);
    }

    /// <summary>Delays a command inside an instance while that is frozen.</summary>
    public static void WaitForEnd(InstanceTable table, string id)
    {
        if (table.Find(id) is { } instance)
            table.LockVolumes(StorageUse.OwnersOf(instance.Spec)).Dispose();
    }

    private static void Freeze(
        InstanceTable table,
        VolumePrograms programs,
        StorageUse storage,
        long limitMs,
        NetworkStream caller
    )
    {
        var users = table
            .All.Where(instance => storage.IsWrittenBy(instance.Spec))
            .Select(it => (Instance: it, it.View.State.Runs))
            .ToList();
        if (users.Exists(it => it.Instance.View.State.Phase == InstancePhase.Stopping))
            throw new InstanceRefusedException("The instance is stopping.");
        var trees = users.Select(it => it.Instance.Tree).OfType<ProcessTree>().ToList();
        var endMs = Libc.BootMs + Math.Clamp(limitMs, 0, MaxLimitMs);
        // Without a cgroup the members are found by uid, which the program that takes the snapshot has too.
        using var suspension = new Suspension(() =>
            [.. trees.SelectMany(tree => tree.Members().Where(pid => tree.Cgroup.Exists || !programs.Has(pid)))]
        );
        suspension.Begin(endMs);
        caller.Write(Wire.Frame(new Reply()));
        for (var isAsked = false; !isAsked; )
        {
            var left = TimeSpan.FromMilliseconds(Math.Clamp(endMs - Libc.BootMs, 0, LookPeriod.TotalMilliseconds));
            isAsked = caller.Socket.Poll(left, SelectMode.SelectRead);
            if (!suspension.IsIntact || users.Exists(it => it.Instance.View.State.Runs != it.Runs))
                throw new InstanceRefusedException(
                    "The instance was stopped, started or continued while it was frozen."
                );
            if (!isAsked && Libc.BootMs >= endMs)
                throw new InstanceRefusedException($"{TooLong} {limitMs / 1000} s, so the instance runs on.");
        }
        // One that has only mounts starts without the lock.
        if (
            table.All.Any(instance =>
                storage.IsWrittenBy(instance.Spec) && !users.Exists(it => it.Instance == instance)
            )
        )
            throw new InstanceRefusedException("Another instance with the same files was started meanwhile.");
        Wire.ReadRequest(caller);
    }
}
