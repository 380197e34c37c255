using System.Text;
using Crux.Launcher.Networks;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Mounts a plain program's own files in <c>/etc</c> again when the machine's have been replaced.</summary>
/// <remarks>Programs such as useradd and NetworkManager rename a new file over the old one. The kernel then drops all mounts on that, in every namespace.</remarks>
internal sealed class EtcMountDriver(LauncherSite site, InstanceTable table)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private static readonly string[] Targets = [UserFile.Target, NameFiles.Hosts, NameFiles.Resolver];

    public void Run(CancellationToken stopping)
    {
        // A user has few inotify instances, so none is taken before it is needed.
        while (!site.Isolation.Mounts || !table.All.Any(IsPlain))
        {
            if (stopping.WaitHandle.WaitOne(Period))
                return;
        }
        using var watch = new RenameWatch("/etc");
        var owedPasses = 0;
        for (List<(ulong, DateTime)> seen = []; !stopping.IsCancellationRequested; watch.Wait(Period))
        {
            // With the time, because a file that is replaced twice may get its first inode back.
            List<(ulong, DateTime)> now =
            [
                .. Targets.Select(path => (StatusOf(path)?.Inode ?? 0, File.GetLastWriteTimeUtc(path))),
            ];
            // The second pass is for an instance that had its mounts, but no process yet, during the first.
            (owedPasses, seen) = (now.SequenceEqual(seen) ? Math.Max(0, owedPasses - 1) : 2, now);
            if (owedPasses == 0)
                continue;
            foreach (var instance in table.All.Where(IsPlain))
                TryRestore(instance);
        }
    }

    private static bool IsPlain(Instance instance) => instance is { Spec.Image: false, Tree.Main: not null };

    private static EntryStatus? StatusOf(string path)
    {
        using var root = Libc.Open("/", Libc.PathOnly);
        return DirectoryEntries.Inspect(root, Encoding.UTF8.GetBytes(path + '\0'));
    }

    private void TryRestore(Instance instance)
    {
        if (instance.Tree?.Main is not { } main)
            return;
        try
        {
            Restore(instance, main);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            if (!ProcessStat.HasExited(main.Pid, main.StartTicks))
                site.Log(
                    $"Can't mount the files of {instance.Spec.Id} in /etc again, so it sees the machine's until it restarts: {problem.Message}"
                );
        }
    }

    private void Restore(Instance instance, ProcessHandle main)
    {
        using var view = MountView.Of(main, site.Isolation.Users ? instance.Stored.User : 0);
        if (view is null)
            return;
        (string Source, string Target)[] files =
        [
            (UserFile.PathIn(instance.Folder), UserFile.Target),
            .. instance.Spec.PrivateNetwork ? NameFiles.Of(instance.Folder) : [],
        ];
        foreach (
            var (source, target) in files.Where(file => File.Exists(file.Source) && StatusOf(file.Target) is not null)
        )
        {
            var own = StatusOf(source)?.Id;
            MountView.CoverIn(view, source, target, isNeeded: () => StatusOf(target)?.Id != own);
        }
        // Last, because it needs disk space.
        UserFile.Write(instance.Stored, instance.Folder);
    }
}
