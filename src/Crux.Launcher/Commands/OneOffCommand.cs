using Crux.Launcher.Containers;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Commands;

/// <summary>The main process of a one-off instance. If the caller leaves, it is stopped as any instance is.</summary>
internal sealed class OneOffCommand(Instance instance, ExecCall call) : ISessionCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    private ProcessTree? _tree;

    /// <summary>Stops the one-off instances of an earlier launcher. Their calls have ended with it.</summary>
    public static void StopAll(InstanceTable table)
    {
        foreach (var orphan in table.All.Where(it => it.Spec.OneOff))
            orphan.Stop();
    }

    public ProcessHandle Start(StandardStreams streams, Func<Invocation, Invocation> adapt)
    {
        (var main, _tree) = instance.Attach(call, streams, adapt);
        return main;
    }

    public int Finish(ProcessHandle process, Action copy, SafeFileHandle? input = null)
    {
        try
        {
            copy();
        }
        finally
        {
            if (!process.WaitForExit(TimeSpan.Zero))
                Stop(process);
            // The input stays open until then, or the command could take a part of it for the whole.
            while (instance.Tree is not null)
                Poller.Wait([], Pause);
        }
        return ExecSession.ExitCodeOf(_tree!.Exit.Status);
    }

    private void Stop(ProcessHandle process)
    {
        var signal = instance.View.State.StopSignal is > 0 and var chosen ? chosen : Libc.SigTerm;
        instance.Stop();
        if (instance.Spec.Image && ContainerInit.IsDeafTo(process.Pid, signal))
            _tree!.Kill();
    }
}
