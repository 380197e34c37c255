using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Commands;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>Runs one command of <c>crux exec -t</c> on a pseudo-terminal. The command is ended when the caller's input ends.</summary>
internal sealed class TerminalSession(
    Instance instance,
    string role,
    TerminalSpec terminal,
    ISessionCommand command,
    NetworkStream caller
)
{
    /// <summary>Reads after the exit. They empty the terminal, and end although a background process may write on.</summary>
    private const int MaxLastReads = 64;

    private const int MaxTypeLength = 64,
        SetFlags = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10),
        ProbePeriod = TimeSpan.FromSeconds(1);

    private readonly byte[] _buffer = new byte[Wire.ChunkBytes];
    private ReadOnlyMemory<byte> _unsent;
    private long _probeAtMs;

    /// <summary>Returns the exit code.</summary>
    public int Run()
    {
        if (terminal.Type.Length is 0 or > MaxTypeLength || terminal.Type.Any(c => c is <= ' ' or > '~'))
            throw new InstanceRefusedException(
                $"TERM needs 1 to {MaxTypeLength} printable characters. Set it to a type such as xterm."
            );
        return instance.Spec.Image ? RunInContainer() : RunProgram();
    }

    private int RunProgram()
    {
        var created = PseudoTerminal.Create();
        using SafeFileHandle master = created.Master,
            slave = PseudoTerminal.Open(created.Path);
        PseudoTerminal.Resize(master, terminal);
        // Programs open their terminal by its name.
        if (instance.HasOwnUser)
            Libc.GiveTo(created.Path, instance.Stored.User, instance.Stored.User);
        using var process = command.Start(new(slave) { Terminal = created.Path }, WithType);
        return command.Finish(process, () => Copy(process, master));
    }

    // The runtime creates the terminal, so that it has a name in the container's own /dev/pts.
    private int RunInContainer()
    {
        using var console = new ConsoleSocket(instance.Folder.Root, $"{role}.console", instance.Stored.User, terminal);
        var pipe = Libc.CreatePipe();
        using SafeFileHandle complaints = pipe.Reader,
            writer = pipe.Writer;
        using var process = command.Start(new(writer), invocation => WithType(invocation) with { Console = console });
        return command.Finish(process, () =>
        {
            using var master = console.Receive(process);
            if (master is not null)
            {
                PseudoTerminal.Resize(master, terminal);
                Copy(process, master);
            }
            else
            {
                process.WaitForExit(ProbePeriod);
            }
            Drain(complaints, data => new() { Error = data });
        });
    }

    private Invocation WithType(Invocation invocation) =>
        invocation with
        {
            Environment = new Dictionary<string, string>(invocation.Environment) { ["TERM"] = terminal.Type },
        };

    private void Copy(ProcessHandle process, SafeFileHandle master)
    {
        Libc.Fcntl(master, SetFlags, Libc.NonBlocking);
        var socket = caller.Socket.SafeHandle.Number();
        // While no process has the terminal open, the master is always ready and has nothing. It is then asked only after a pause.
        var isSilent = false;
        while (!process.WaitForExit(TimeSpan.Zero))
        {
            int[] watched = [process.Handle.Number(), isSilent ? -1 : master.Number(), _unsent.IsEmpty ? socket : -1];
            var ready = Poller.Wait(watched, isSilent || !_unsent.IsEmpty ? Pause : TimeSpan.MaxValue);
            isSilent = ready.Contains(master.Number()) && !Forward(master, data => new() { Output = data });
            if (ready.Contains(socket) && !Take(Wire.ReadRequest(caller), master))
                return;
            Type(master);
        }
        Drain(master, data => new() { Output = data });
    }

    // False at the end of the input.
    private bool Take(Request request, SafeFileHandle master)
    {
        if (request.Resize is { } size)
            PseudoTerminal.Resize(master, size);
        _unsent = request.Chunk.Memory;
        return request.Resize is not null || !_unsent.IsEmpty;
    }

    private void Type(SafeFileHandle master)
    {
        if (!_unsent.IsEmpty)
            _unsent = _unsent[(int)Math.Max(0, Libc.Write(master, _unsent.Span, _unsent.Length))..];
        // While the command does not read, only a write shows that the caller has gone.
        if (_unsent.IsEmpty || Libc.BootMs < _probeAtMs)
            return;
        _probeAtMs = Libc.BootMs + (long)ProbePeriod.TotalMilliseconds;
        caller.Write(Wire.Frame(new Reply { Exec = new() }));
    }

    private void Drain(SafeFileHandle source, Func<ByteString, ExecOutput> wrap)
    {
        for (var reads = 0; reads < MaxLastReads; reads++)
        {
            if (Poller.Wait([source.Number()], TimeSpan.Zero).Count == 0 || !Forward(source, wrap))
                return;
        }
    }

    // False if there was nothing to read.
    private bool Forward(SafeFileHandle source, Func<ByteString, ExecOutput> wrap)
    {
        var length = (int)Libc.Read(source, _buffer, _buffer.Length);
        if (length > 0)
            caller.Write(
                Wire.Frame(new Reply { Exec = wrap(UnsafeByteOperations.UnsafeWrap(_buffer.AsMemory(0, length))) })
            );
        return length > 0;
    }
}
