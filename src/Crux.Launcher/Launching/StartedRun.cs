using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>What the next launcher needs in order to find the processes of a run.</summary>
internal static class StartedRun
{
    public static void Note(InstanceState state, ProcessHandle main, ExitKeeper? keeper, Cgroup cgroup)
    {
        state.Phase = InstancePhase.Starting;
        state.Pid = main.Pid;
        state.StartTicks = main.StartTicks;
        state.KeeperPid = keeper?.Process.Pid ?? 0;
        state.KeeperStartTicks = keeper?.Process.StartTicks ?? 0;
        state.StartedBootMs = Libc.BootMs;
        state.StartedUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        state.Cgroups.Clear();
        state.Cgroups.Add(cgroup.Directories);
    }
}
