using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Delivers the signals that crun handles itself and does not pass on.</summary>
internal static class ContainerSignals
{
    private const int SigChild = 17,
        SigWindowChange = 28;

    /// <summary>Sends such a signal to the container's first process. False for any other signal, and unless a container runs.</summary>
    /// <param name="main">An instance's main process, which for a container is crun.</param>
    /// <param name="members">Lists the instance's processes.</param>
    public static bool TrySend(ProcessHandle main, uint user, Func<List<int>> members, int signal)
    {
        if (signal is not (SigChild or SigWindowChange) || !IsRuntime(main, user))
            return false;
        return members().Find(pid => ContainerInit.IsFirstProcess(pid, main.Pid)) is > 0 and var first
            && Libc.Kill(first, signal) == 0;
    }

    // A plain program may have a pid namespace below it too, and still gets its signals itself.
    private static bool IsRuntime(ProcessHandle main, uint user)
    {
        try
        {
            using var users = UserNamespace.Of(main, user);
            return users is not null;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
