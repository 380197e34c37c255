using Crux.Launcher.Launching;
using Crux.Launcher.Replicas;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using Crux.System.Tests.Volumes;

namespace Crux.Picket.Tests.Replicas;

public sealed class FolderCopyTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crux-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_conversion_with_the_oldest_rsync_delivers_a_file_whose_end_has_become_zeros_and_keeps_its_holes()
    {
        const nuint Bind = 0x1000;
        Assert.SkipUnless(PicketLab.IsIsolated, "A mount namespace needs the machine's root.");
        var rsync = ZeroedFiles.OldRsync;
        var source = Directory.CreateDirectory($"{_folder}/source/data").FullName;
        VolumeUser.Write($"{_folder}/source", 0);
        var isolation = new Isolation(Users: false, Mounts: false, CgroupTree.Find());
        var site = new LauncherSite(_folder, 0, isolation, DotnetRuntime.Find(), new($"{_folder}/artifacts"), _ => { });
        var copy = new FolderCopy(site, $"{_folder}/source", $"{_folder}/target", $"{_folder}/listing");
        ShellScript.Run(source, ZeroedFiles.Create);

        MountView.Enter(() =>
        {
            Libc.Demand(Libc.Mount("tmpfs", "/run", "tmpfs", 0, null), "mount /run");
            Libc.Demand(Libc.Mount(rsync, "/usr/bin/rsync", null, Bind, null), "mount rsync");
            copy.Pass(isLast: false, PicketLab.Cancel);
            ShellScript.Run(source, ZeroedFiles.Change);
            copy.Pass(isLast: true, PicketLab.Cancel);
            return 0;
        });

        var copied = ShellScript.Run($"{_folder}/target/data", ZeroedFiles.Describe);
        Assert.Contains("./late", copied);
        Assert.Equal(ShellScript.Run(source, ZeroedFiles.Describe), copied);
    }
}
