using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>Runs one command of <c>crux exec</c>, and copies its streams from and to the caller. The command is killed if the caller goes away.</summary>
internal static class ExecSession
{
    /// <summary>Further commands on this node are refused, so that the launcher has room for other calls.</summary>
    private const int MaxSessions = 32;

    /// <summary>Reads after the exit. They empty the pipes, and end although a background process may write on.</summary>
    private const int MaxLastReads = 32;

    private const int SetFlags = 4;

    private static readonly TimeSpan FullPipePause = TimeSpan.FromMilliseconds(2),
        ProbePeriod = TimeSpan.FromSeconds(1);

    /// <summary>Returns the exit code.</summary>
    public static int Run(Instance? instance, ExecCall call, KeyedLock roles, NetworkStream caller)
    {
        var command = call.Command;
        if (instance?.Tree is null)
            throw new InstanceRefusedException("The instance has no running process. See 'crux ps'.");
        if (command is not [{ Length: > 0 }, ..] || command.Any(argument => argument.Contains('\0')))
            throw new InstanceRefusedException("The command is empty, or contains a NUL character.");
        var (role, place) = Enumerable
            .Range(0, MaxSessions)
            .Select(number => $"exec{number}")
            .Select(name => (name, Held: roles.TryEnter(name)))
            .FirstOrDefault(it => it.Held is not null);
        using var held = place
            ?? throw new InstanceRefusedException(
                $"This node already runs {MaxSessions} commands of 'crux exec'. End one of them."
            );
        caller.WriteTimeout = Timeout.Infinite;
        if (call.Terminal is not null)
            return new TerminalSession(instance, role, call, caller).Run();
        var (input, output, error) = (Libc.CreatePipe(), Libc.CreatePipe(), Libc.CreatePipe());
        using SafeFileHandle inReader = input.Reader,
            inWriter = input.Writer,
            outReader = output.Reader,
            outWriter = output.Writer,
            errorReader = error.Reader,
            errorWriter = error.Writer;
        // So that another user can open /dev/stdout and the like.
        Array.ForEach([inReader, outWriter, errorWriter], pipe => File.SetUnixFileMode(pipe, Modes.Open));
        Libc.Fcntl(inWriter, SetFlags, Libc.NonBlocking);
        using var process = instance.Enter(role, command, new(outWriter, errorWriter, inReader));
        return Finish(process, () => Copy(process, inWriter, outReader, errorReader, caller));
    }

    /// <summary>Runs <paramref name="copy"/>, ends what is left of the command however that ends, and returns the exit code.</summary>
    public static int Finish(ProcessHandle process, Action copy)
    {
        int status;
        try
        {
            copy();
        }
        finally
        {
            process.KillGroups();
            process.WaitForExit(TimeSpan.MaxValue);
            status = process.Reap() ?? Libc.SigKill;
        }
        return (status & 0x7F) == 0 ? (status >> 8) & 0xFF : 128 + (status & 0x7F);
    }

    private static void Copy(
        ProcessHandle process,
        SafeFileHandle input,
        SafeFileHandle output,
        SafeFileHandle error,
        NetworkStream caller
    )
    {
        var (buffer, unsent, socket, probeAt) = (
            new byte[Wire.ChunkBytes],
            ReadOnlyMemory<byte>.Empty,
            caller.Socket.SafeHandle.Number(),
            0L
        );
        while (!process.WaitForExit(TimeSpan.Zero))
        {
            var ready = Poller.Wait(
                [process.Handle.Number(), output.Number(), error.Number(), unsent.IsEmpty ? socket : -1],
                unsent.IsEmpty ? TimeSpan.MaxValue : FullPipePause
            );
            Forward(ready);
            if (ready.Contains(socket) && (unsent = Wire.ReadRequest(caller).Chunk.Memory).IsEmpty)
                input.Dispose();
            if (!unsent.IsEmpty)
                unsent = unsent[(int)Math.Max(0, Libc.Write(input, unsent.Span, unsent.Length))..];
            // While the command does not read, only a write shows that the caller has gone.
            if (!unsent.IsEmpty && Libc.BootMs >= probeAt)
            {
                probeAt = Libc.BootMs + (long)ProbePeriod.TotalMilliseconds;
                caller.Write(Wire.Frame(new Reply { Exec = new() }));
            }
        }
        for (var reads = 0; reads < MaxLastReads; reads++)
            Forward(Poller.Wait([output.Number(), error.Number()], TimeSpan.Zero));

        void Forward(HashSet<int> ready)
        {
            foreach (var pipe in new[] { output, error }.Where(pipe => ready.Contains(pipe.Number())))
            {
                var data = UnsafeByteOperations.UnsafeWrap(
                    buffer.AsMemory(0, (int)Math.Max(0, Libc.Read(pipe, buffer, buffer.Length)))
                );
                caller.Write(
                    Wire.Frame(new Reply { Exec = pipe == output ? new() { Output = data } : new() { Error = data } })
                );
            }
        }
    }
}
