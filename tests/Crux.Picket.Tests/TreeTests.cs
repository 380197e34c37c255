using System.Diagnostics;
using System.Globalization;
using Crux.Launcher.Disks;
using Crux.Launcher.Launching;
using Crux.Pastiche.Tests;

namespace Crux.Picket.Tests;

/// <summary>Deleting and measuring whatever an instance leaves.</summary>
public sealed class TreeTests : IDisposable
{
    // A path longer than PATH_MAX, a name that is not UTF-8, a read-only directory, hard links, a sparse file, and a link out of the tree.
    private const string OddTree = """
        mkdir outside tree; echo kept >outside/file; cd tree
        ln -s ../outside link; echo x >"$(printf 'a\377')"; truncate -s 1G sparse
        head -c 100000 /dev/urandom >one; ln one two
        mkdir closed; echo x >closed/file; chmod 500 closed
        for level in $(seq 150); do mkdir a-rather-long-name-of-a-directory; echo x >file; cd -P a-rather-long-name-of-a-directory; done
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("crux-").FullName;

    private string Tree => Path.Combine(_folder, "tree");

    [Fact]
    public void An_odd_tree_is_measured_as_by_du_and_deleted_without_following_links()
    {
        Shell(OddTree);
        var expected = long.Parse(Shell("du -s -B1 tree").Split('\t')[0], CultureInfo.InvariantCulture);
        Assert.Equal(expected, TreeSizes.Of([Tree], _folder)[Tree]);

        Trash.Delete(Tree);
        Assert.Equal("outside\nkept\n", Shell("ls; cat outside/file"));
    }

    [Fact]
    public void A_tree_within_a_later_one_is_counted_once()
    {
        Shell("mkdir -p tree/inner; head -c 1000000 /dev/urandom >tree/inner/file");
        var sizes = TreeSizes.Of([$"{Tree}/inner", Tree], _folder);
        Assert.Equal((true, true), (sizes[$"{Tree}/inner"] >= 1_000_000, sizes[Tree] < 100_000));
    }

    [Fact]
    public void What_is_mounted_in_a_tree_is_not_deleted()
    {
        using var disk = new SmallDisk(Path.Combine(Tree, "disk"));
        Shell("mkdir outside tree/bound; touch outside/file tree/disk/file tree/file; mount --bind outside tree/bound");
        try
        {
            Assert.Throws<IOException>(() => Trash.Delete(Tree));
            Assert.Equal("tree/bound/file\ntree/disk/file\n", Shell("find tree -type f | sort"));
        }
        finally
        {
            Shell("umount --lazy tree/bound");
        }
    }

    public void Dispose() => Trash.Delete(_folder);

    private string Shell(string script)
    {
        using var shell = Process.Start(
            new ProcessStartInfo("bash", ["-ec", script]) { WorkingDirectory = _folder, RedirectStandardOutput = true }
        )!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.Equal(0, shell.ExitCode);
        return output;
    }
}
