using System.Net.Sockets;
using Crux.Launcher.Commands;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>Runs one command, and copies its streams from and to the caller. The command is ended if the caller goes away.</summary>
internal static class ExecSession
{
    /// <summary>Reads after the exit. They empty the pipes, and end although a background process may write on.</summary>
    private const int MaxLastReads = 32;

    private const int SetFlags = 4;

    private static readonly TimeSpan FullPipePause = TimeSpan.FromMilliseconds(2),
        ProbePeriod = TimeSpan.FromSeconds(1);

    /// <summary>Returns the exit code.</summary>
    public static int Run(ISessionCommand command, NetworkStream caller)
    {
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
        using var process = command.Start(new(outWriter, errorWriter, inReader), invocation => invocation);
        return command.Finish(
            process,
            () => Copy(process, command.Host, inWriter, outReader, errorReader, caller),
            inWriter
        );
    }

    /// <summary>Runs <paramref name="copy"/>, ends what is left of the command however that ends, and returns the exit code.</summary>
    public static int Finish(ProcessHandle process, Action copy)
    {
        int? status;
        try
        {
            copy();
        }
        finally
        {
            process.KillGroups();
            process.WaitForExit(TimeSpan.MaxValue);
            status = process.Reap();
        }
        return ExitCodeOf(status);
    }

    /// <summary>As a shell reports a wait status. An unknown one counts as SIGKILL.</summary>
    public static int ExitCodeOf(int? waitStatus)
    {
        var status = waitStatus ?? Libc.SigKill;
        return (status & 0x7F) == 0 ? (status >> 8) & 0xFF : 128 + (status & 0x7F);
    }

    private static void Copy(
        ProcessHandle process,
        ProcessHandle? host,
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
        int[] exits = [process.Handle.Number(), host?.Handle.Number() ?? -1];
        while (Poller.Wait(exits, TimeSpan.Zero).Count == 0)
        {
            var ready = Poller.Wait(
                [.. exits, output.Number(), error.Number(), unsent.IsEmpty ? socket : -1],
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
