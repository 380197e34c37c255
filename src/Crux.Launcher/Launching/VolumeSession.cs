using System.Net.Sockets;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Launcher.Replicas;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>
/// Runs one <see cref="VolumeRun"/>. The caller gets a socket that is the program's input and output, so the launcher copies no data.
/// The program is killed if the caller goes away.
/// </summary>
internal static class VolumeSession
{
    /// <summary>Of standard error, so much of the start and so much of the end are kept.</summary>
    private const int KeptBytes = 2 << 10;

    /// <summary>Reads after the exit. They empty the pipe.</summary>
    private const int MaxLastReads = 32;

    /// <exception cref="InstanceRefusedException">It can't be started.</exception>
    public static VolumeRunEnd Run(LauncherSite site, InstanceTable table, VolumeRun run, NetworkStream caller)
    {
        DemandValid(run);
        // One that only fills an incoming copy does not get the owner's folder.
        string[] owners = run.Incoming == 0 || run.WithSource ? [run.Owner] : [];
        site.Replicas.Demand(owners, replicated: []);
        var places = VolumePlaces.Of(run, site.Volumes);
        if (places.User is { } user)
            return Run(site, new VolumeSandbox(site, run, places, user), owners, caller);

        var end = new VolumeRunEnd();
        table.WithVolumeUser(drawn => end = Run(site, new VolumeSandbox(site, run, places, drawn), owners, caller));
        return end;
    }

    private static VolumeRunEnd Run(LauncherSite site, VolumeSandbox sandbox, string[] owners, NetworkStream caller)
    {
        var sockets = Libc.CreateSocketPair();
        var errors = Libc.CreatePipe();
        using SafeFileHandle inside = sockets.First,
            outside = sockets.Second,
            reader = errors.Reader,
            writer = errors.Writer;
        var pid = site.VolumePrograms.Add(() => sandbox.Start(new(inside, writer, inside)));
        try
        {
            using var process = ProcessHandle.OfChild(pid);
            var messages = new List<byte>();
            var exitCode = ExecSession.Finish(process, () =>
            {
                using var program = owners.Any(site.Replicas.HasCopy)
                    ? FolderProgram.Admit(site, process, owners)
                    : null;
                // Each end must see it when the other closes.
                inside.Dispose();
                caller.Write(Wire.Frame(new Reply { Descriptors = true }));
                Descriptors.Send(caller.Socket, outside);
                outside.Dispose();
                Follow(process, reader, caller.Socket, messages);
            });
            return new VolumeRunEnd { ExitCode = exitCode, Messages = Encoding.UTF8.GetString([.. messages]).Trim() };
        }
        finally
        {
            site.VolumePrograms.Remove(pid);
        }
    }

    private static void DemandValid(VolumeRun run)
    {
        VolumeStore.DemandNames(run.Owner, run.Names);
        var hasPlainVariables = run.Environment.Keys.All(name =>
            name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_')
        );
        var hasNul = run.Command.Concat(run.Environment.Values).Any(text => text.Contains('\0'));
        if (run.Command is not [{ Length: > 0 } program, ..] || program.Contains('=') || hasNul || !hasPlainVariables)
            throw new InstanceRefusedException("The command or its environment is not valid.");
        if (
            run.Names.Count == 0
            || run.Mounts.Any(it => !run.Names.Contains(it.Key) || !ConsentRules.IsPlainPath(it.Value))
        )
            throw new InstanceRefusedException("The volumes or the mounts are not valid.");
    }

    // The caller sends nothing more, so a readable socket means that it has gone.
    private static void Follow(ProcessHandle process, SafeFileHandle errors, Socket caller, List<byte> messages)
    {
        var buffer = new byte[KeptBytes];
        var socket = caller.SafeHandle.Number();
        while (!process.WaitForExit(TimeSpan.Zero))
        {
            if (Poller.Wait([process.Handle.Number(), errors.Number(), socket], TimeSpan.MaxValue).Contains(socket))
                return;
            TryRead();
        }
        for (var reads = 0; reads < MaxLastReads && TryRead(); reads++) { }

        bool TryRead()
        {
            if (Poller.Wait([errors.Number()], TimeSpan.Zero).Count == 0)
                return false;
            messages.AddRange(buffer.AsSpan(0, (int)Math.Max(0, Libc.Read(errors, buffer, buffer.Length))));
            if (messages.Count > 2 * KeptBytes)
                messages.RemoveRange(KeptBytes, messages.Count - (2 * KeptBytes));
            return true;
        }
    }
}
