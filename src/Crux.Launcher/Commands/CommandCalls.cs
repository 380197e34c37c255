using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;

namespace Crux.Launcher.Commands;

/// <summary>Answers the calls of <c>crux exec</c> and <c>crux cp</c>.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class CommandCalls(LauncherSite site, InstanceTable table)
{
    /// <summary>Further commands on this node are refused, so that the launcher has room for other calls.</summary>
    private const int MaxSessions = 32;

    private readonly KeyedLock _roles = new();

    /// <summary>Returns the exit code.</summary>
    /// <exception cref="InstanceRefusedException">The command can't be started.</exception>
    public int Run(ExecCall call, NetworkStream caller)
    {
        try
        {
            if (call.OneOff)
                AwaitStart(caller);
            FreezeSession.WaitForEnd(table, call.Id);
            return RunChecked(call, caller);
        }
        finally
        {
            // It waits for a start that is under way, so no instance outlives its call.
            if (call.OneOff)
                table.Stop(call.Id);
        }
    }

    // Unpacking an image can take minutes.
    private static void AwaitStart(NetworkStream caller)
    {
        caller.Socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectRead);
        if (!Wire.ReadRequest(caller).Proceed)
            throw new InstanceRefusedException("The node cancelled the start.");
    }

    private int RunChecked(ExecCall call, NetworkStream caller)
    {
        if (table.Find(call.Id) is not { } instance || (instance.Tree is null && !call.OneOff))
            throw new InstanceRefusedException("The instance has no running process. See 'crux ps'.");
        var isEmpty = call.Copy is null && call.Command is not [{ Length: > 0 }, ..];
        if (isEmpty || call.Command.Append(call.Copy?.Path ?? "").Any(text => text.Contains('\0')))
            throw new InstanceRefusedException("The command is empty, or contains a NUL character.");
        var (role, place) = Enumerable
            .Range(0, MaxSessions)
            .Select(number => $"exec{number}")
            .Select(name => (name, Held: _roles.TryEnter(name)))
            .FirstOrDefault(it => it.Held is not null);
        using var held = place
            ?? throw new InstanceRefusedException(
                $"This node already runs {MaxSessions} commands of 'crux exec' and 'crux cp'. End one of them."
            );
        caller.WriteTimeout = Timeout.Infinite;
        if (call.Copy is { } copy)
        {
            using var copying = new CopyCommand(site, instance, copy);
            return ExecSession.Run(copying, caller);
        }
        ISessionCommand command = call.OneOff
            ? new OneOffCommand(instance, call)
            : new EnteredCommand(instance, role, call);
        return call.Terminal is null
            ? ExecSession.Run(command, caller)
            : new TerminalSession(instance, role, call.Terminal, command, caller).Run();
    }
}
