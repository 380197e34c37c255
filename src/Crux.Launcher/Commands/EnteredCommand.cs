using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Commands;

/// <summary>A further process in a running instance.</summary>
/// <param name="role">See <see cref="Sandbox.Start"/>.</param>
internal sealed class EnteredCommand(Instance instance, string role, ExecCall call) : ISessionCommand
{
    public ProcessHandle Start(StandardStreams streams, Func<Invocation, Invocation> adapt)
    {
        var user = call.User.Length > 0 ? FindUser() : null;
        return instance.Enter(role, call.Command, streams, invocation => adapt(invocation) with { User = user });
    }

    public int Finish(ProcessHandle process, Action copy, SafeFileHandle? input = null) =>
        ExecSession.Finish(process, copy);

    // In the container's present files, because an entry point may have added the user.
    private ImageUser FindUser()
    {
        if (!instance.Spec.Image)
            throw new InstanceRefusedException("Only a container has several users. Leave out --user.");
        using var main = InstanceRoot.MainOf(instance);
        using var root = InstanceRoot.Open(instance, main);
        var (passwd, group) = (ReadTable(root, "/etc/passwd"), ReadTable(root, "/etc/group"));
        try
        {
            return ImageUser.Find(call.User, passwd, group, isListed: true, instance.Spec.Container?.Groups);
        }
        catch (InstanceRefusedException)
        {
            throw new InstanceRefusedException(
                $"'{call.User}' is neither in the container's /etc/passwd and /etc/group nor a number below {UserBlocks.Size}. Give --user another."
            );
        }
    }

    private string[] ReadTable(SafeFileHandle root, string path)
    {
        // The container chooses where this path leads, so the launcher must not read it as root.
        using var rights = new FileUser(instance.Stored.User, instance.Stored.User);
        var place = FileTree.Rooted(root).Locate(path, followLast: true);
        using var folder = place?.Folder;
        using var file = folder is { IsOfKernel: false } ? folder.OpenFile(place!.Value.Name) : null;
        return file is null ? [] : ImageUser.ReadTable(file);
    }
}
