using System.Runtime.InteropServices;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Compatibility;

/// <summary>Today's programs open what a release has stored, and describe it as that release did.</summary>
/// <remarks><c>tests/freeze-release</c> has made each release's folder. All keys in it are test keys. Never write one again.</remarks>
public sealed class FrozenStateTests
{
    private const string Describe = "describe";

    // The repository is restored from as the release has left it.
    private const string KeepRepository = "cp -a repository $LAB/repository";

    [Fact]
    public async Task The_state_of_release_0_2_0_opens_whole_and_so_does_its_backup_of_group_info()
    {
        await using var node = await CreateAsync();
        var described = await OpenAsync(node, "0.2.0");

        await node.RunAsync(
            """
            crux info delete shop/motd
            crux manifest set vault1 colour=green
            crux info restore info.backup --force
            retry crux hold release
            """
        );

        Assert.Equal(described, await node.RunAsync(Describe));
    }

    [Fact]
    public async Task The_state_of_release_0_3_0_opens_whole_and_its_backups_restore_the_site_on_an_empty_node()
    {
        await using var node = await CreateAsync();
        var described = await OpenAsync(node, "0.3.0", before: KeepRepository);

        await RestoreOnEmptyNodeAsync(node);

        Assert.Equal(described, await node.RunAsync(Describe));
    }

    [Fact]
    public async Task The_state_of_release_0_4_0_opens_whole_goes_back_a_revision_and_is_restored_on_an_empty_node()
    {
        await using var node = await CreateAsync();
        var described = await OpenAsync(node, "0.4.0", before: KeepRepository);
        Assert.Equal(await ReadAsync("0.4.0", "node.txt"), await node.RunAsync("describe_node"));

        Assert.Matches(
            "APP_PASSWORD=plum\n.* a picture\n.* the first setting\n",
            await node.RunAsync("crux rollback wiki --old-secrets --wait >&2; inside wiki-app /data/note /etc/app.conf")
        );
        // This release's backup has the mount too.
        await node.RunAsync("rm blog/uploads/note");
        await RestoreOnEmptyNodeAsync(node);

        Assert.Equal(described, await node.RunAsync(Describe));
    }

    private static async Task RestoreOnEmptyNodeAsync(FrozenNode node)
    {
        await node.PowerOffAsync();
        await node.RunAsync("rm -rf state repository *.operator.*; mv $LAB/repository .");
        node.Start();
        await node.RunAsync(
            """
            retry crux flock seal --solo
            retry crux lists
            crux backup restore /mnt/repository --yes
            crux hold release
            """
        );
    }

    private static Task<string> ReadAsync(string version, string file) =>
        File.ReadAllTextAsync(Path.Combine(FrozenNode.Folder, version, file), TestContext.Current.CancellationToken);

    private static async Task<FrozenNode> CreateAsync()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Volumes and containers need the machine's root.");
        Assert.SkipUnless(RuntimeInformation.OSArchitecture == Architecture.X64, "The frozen image is for x86-64.");
        return new FrozenNode(await NetLab.CreateAsync(1, TestContext.Current.CancellationToken));
    }

    /// <summary>Starts a node on the release's state. Returns the release's description, which today's must equal.</summary>
    private static async Task<string> OpenAsync(FrozenNode node, string version, string before = "")
    {
        var described = await ReadAsync(version, "described.txt");
        await node.UnpackAsync(version);
        await node.RunAsync(before);
        node.Start();
        Assert.Equal(described, await node.RunAsync(Describe));
        return described;
    }
}
