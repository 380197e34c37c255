using Crux.Launcher.Launching;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Commands;

/// <summary>The process whose streams an <see cref="ExecSession"/> or a <see cref="TerminalSession"/> carries.</summary>
internal interface ISessionCommand
{
    /// <summary>A process whose exit ends the session; null for none.</summary>
    ProcessHandle? Host => null;

    /// <exception cref="Contracts.Instances.InstanceRefusedException">It can't be started.</exception>
    ProcessHandle Start(StandardStreams streams, Func<Invocation, Invocation> adapt);

    /// <summary>Runs <paramref name="copy"/>, ends what is left of the command however that ends, and returns the exit code.</summary>
    /// <param name="input">The writing end of its input, if that is a pipe.</param>
    int Finish(ProcessHandle process, Action copy, SafeFileHandle? input = null);
}
