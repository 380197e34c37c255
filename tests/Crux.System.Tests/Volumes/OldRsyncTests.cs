using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Volumes;

public sealed class OldRsyncTests
{
    private const string Program = $"""
        cd "$1"
        [ -e changed ] && exec sleep inf
        {ZeroedFiles.Create}
        change() {"{"}
        {ZeroedFiles.Change}
        touch changed; exit
        {"}"}
        trap change TERM
        touch ready
        while :; do sleep 0.1; done
        """;

    [Fact]
    public async Task A_move_delivers_a_file_whose_end_has_become_zeros_and_keeps_its_holes()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "A confined rsync needs the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(2);
        var folder = flock.Flock.Lab.Directory.FullName;
        foreach (var node in flock.Nodes)
            await new OperatorShell(flock, node, folder).RunAsync(
                $"mount --bind {ZeroedFiles.OldRsync} /usr/bin/rsync"
            );
        await flock.StartAndSealAsync();
        var shell = new OperatorShell(flock, flock.Asked, folder);
        flock.Write("zero.sh", Program);
        flock.Write(
            "zero.khan",
            """
            run zero1 {
              exec "/bin/sh" "zero.sh" "${volume.data}"
              file "zero.sh" from "zero.sh"
              volume data
            }
            """
        );
        await shell.UntilAsync("crux apply zero.khan --wait");
        await shell.UntilAsync("ls */launcher/volumes/zero1.0/data/ready");
        var source = flock.Nodes.Single(node => Directory.Exists(PathOn(node)));
        var target = flock.Nodes.Single(node => node != source);

        await shell.RunAsync("crux volume move zero1.0.data --wait");

        var moved = await shell.RunAsync($"cd {PathOn(target)}; {ZeroedFiles.Describe}");
        Assert.Contains("./late", moved);
        Assert.Equal(await shell.RunAsync($"cd {PathOn(source)}; {ZeroedFiles.Describe}"), moved);

        static string PathOn(FulcrumHost node) => Path.Combine(node.StateDirectory, "launcher/volumes/zero1.0/data");
    }
}
