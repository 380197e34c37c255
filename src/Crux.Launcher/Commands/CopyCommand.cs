using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Commands;

/// <summary>Runs the <see cref="CopyProgram"/> on the files of a running instance.</summary>
/// <remarks>
/// It has the rights of the container's root, or of a plain program's user, so the kernel keeps it from all that the instance can't reach.
/// It comes from the node, and loads nothing of the instance. It stays out of the instance's cgroup, whose memory may be nearly used up.
/// </remarks>
internal sealed class CopyCommand(LauncherSite site, Instance instance, CopySpec copy) : ISessionCommand, IDisposable
{
    /// <summary>So long the program has to remove the file that it was writing.</summary>
    private static readonly TimeSpan TidyLimit = TimeSpan.FromSeconds(10);

    private readonly ProcessHandle _main = InstanceRoot.MainOf(instance);
    private SafeFileHandle? _users;

    public ProcessHandle Host => _main;

    public ProcessHandle Start(StandardStreams streams, Func<Invocation, Invocation> adapt)
    {
        using var root = InstanceRoot.Open(instance, _main);
        var (dotnet, fulcrum) = site.Runtime;
        string[] command = [.. DropRights(), fulcrum, CopyProgram.Verb, Describe().ToByteString().ToBase64()];
        string[] variables = [$"DOTNET_ROOT={dotnet}", "DOTNET_EnableDiagnostics=0", "DOTNET_gcConcurrent=0"];
        var pid = !site.Isolation.Mounts
            ? Spawn()
            : MountView.Enter(() =>
            {
                MountView.Expose(new[] { dotnet, Path.GetDirectoryName(fulcrum) }.OfType<string>());
                return Spawn();
            });
        return ProcessHandle.OfChild(pid);

        int Spawn() => Spawner.Start(command, variables, streams with { Extra = root });
    }

    public int Finish(ProcessHandle process, Action copy, SafeFileHandle? input = null)
    {
        var code = ExecSession.Finish(process, () =>
        {
            try
            {
                copy();
            }
            finally
            {
                input?.Dispose();
                process.WaitForExit(IsInward ? TidyLimit : TimeSpan.Zero);
            }
        });
        // Its volumes may have been moved or restored since, and its other files are gone with it.
        return _main.WaitForExit(TimeSpan.Zero)
            ? throw new InstanceRefusedException("The instance's process ended during the copy. Copy it again.")
            : code;
    }

    public void Dispose()
    {
        _users?.Dispose();
        _main.Dispose();
    }

    private bool IsInward => copy.Inward;

    private CopyTask Describe() =>
        new()
        {
            Copy = copy,
            Directory = instance.Spec.Image ? "/" : instance.Folder.Work,
            SetsOwners = instance.Spec.Image,
            Owner =
                copy.ForUser && instance.ContainerUser is { User: not 0 } own
                    ? new() { User = own.User, Group = own.Group }
                    : null,
        };

    // The start of the command.
    private string[] DropRights()
    {
        string[] setpriv = [Spawner.Tool("setpriv"), "--no-new-privs"];
        var user = instance.Stored.User;
        if (!instance.Spec.Image)
            return instance.HasOwnUser ? [.. setpriv, $"--reuid={user}", $"--regid={user}", "--clear-groups"] : [];
        _users = UserNamespace.Of(_main, user)
            ?? throw new InstanceRefusedException("The container has ended. Try again.");
        var path = $"/proc/{Environment.ProcessId}/fd/{_users.Number()}";
        return [.. setpriv, Spawner.Tool("nsenter"), $"--user={path}", "--setuid=0", "--setgid=0", "--"];
    }
}
