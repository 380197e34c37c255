using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Finds out how the main process of one run has ended, also if an earlier launcher started it.</summary>
/// <param name="keeper">Its parent, if it was started with one.</param>
public sealed class ExitSource(ExitKeeper? keeper) : IDisposable
{
    /// <summary>Whether the exit code decides what happens next, so that the process needs an <see cref="ExitKeeper"/>.</summary>
    public static bool Matters(InstanceSpec spec) => !spec.OneOff && (spec.Job || spec.Restart != RestartPolicy.Always);

    /// <summary>What <see cref="Read"/> has returned.</summary>
    public int? Status { get; private set; }

    /// <summary>For the process that <paramref name="state"/> names. The machine must not have restarted since.</summary>
    public static ExitSource Adopt(InstanceState state) =>
        new(ExitKeeper.Adopt(state.KeeperPid, state.KeeperStartTicks));

    /// <summary>The wait status of the process, which has exited; null if it is unknown.</summary>
    public int? Read(ProcessHandle? main) => Status = main?.Reap() ?? keeper?.Release();

    /// <summary>The exit code is lost with this, so record it first.</summary>
    public void Dispose() => keeper?.Dispose();
}
