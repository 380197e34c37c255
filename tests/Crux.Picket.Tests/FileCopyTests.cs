using Crux.Linux;
using Crux.Plumbing.Copying;
using Crux.System.Tests.Lab;

namespace Crux.Picket.Tests;

/// <summary>The two ends of <c>crux cp</c>, on folders of this machine. "root" stands for a container's.</summary>
public sealed class FileCopyTests : IDisposable
{
    private readonly string _lab = Directory.CreateTempSubdirectory("crux-copy").FullName;
    private readonly Microsoft.Win32.SafeHandles.SafeFileHandle _root;

    public FileCopyTests()
    {
        foreach (var folder in new[] { "from/dir/sub", "root/to", "outside" })
            Directory.CreateDirectory(At(folder));
        File.WriteAllText(At("from/file"), "new");
        File.WriteAllText(At("from/dir/sub/inner"), "inner");
        File.CreateSymbolicLink(At("from/link"), "dir");
        File.WriteAllText(At("root/old"), "old");
        File.WriteAllText(At("outside/secret"), "secret");
        _root = Libc.Open(At("root"), Libc.PathOnly);
    }

    private FileTree Container => FileTree.Rooted(_root);

    // As 'docker cp' does.
    [Theory]
    [InlineData("file", "/made", "made old to/")]
    [InlineData("file", "/old", "old to/")]
    [InlineData("file", "/to", "old to/ to/file")]
    [InlineData("dir", "/made", "made/ made/sub/ made/sub/inner old to/")]
    [InlineData("dir", "/made/", "made/ made/sub/ made/sub/inner old to/")]
    [InlineData("dir/", "/to", "old to/ to/dir/ to/dir/sub/ to/dir/sub/inner")]
    [InlineData("dir/.", "/to", "old to/ to/sub/ to/sub/inner")]
    [InlineData("dir/.", "/made", "made/ made/sub/ made/sub/inner old to/")]
    [InlineData("link", "/to", "old to/ to/link@")]
    [InlineData("link/", "/to", "old to/ to/link/ to/link/sub/ to/link/sub/inner")]
    public void The_two_paths_decide_where_the_files_go(string source, string destination, string expected)
    {
        CopyIn(source, destination);

        Assert.Equal(expected, List("root"));
    }

    [Theory]
    [InlineData("none", "/to", "There is no file or folder")]
    [InlineData("file/", "/to", "is not a folder")]
    [InlineData("file", "/made/", "There is no folder /made/")]
    [InlineData("file", "/no/made", "does not exist")]
    [InlineData("dir", "/old", "/old is not a folder")]
    public void A_copy_that_docker_refuses_changes_nothing(string source, string destination, string reason)
    {
        Assert.Contains(reason, Assert.Throws<IOException>(() => CopyIn(source, destination)).Message);

        Assert.Equal("old to/", List("root"));
    }

    [Fact]
    public void An_archive_that_ends_anywhere_leaves_the_old_file_or_the_whole_new_one()
    {
        var content = new string('x', 2_000);
        File.WriteAllText(At("from/file"), content);
        var archive = Pack(FileTree.Own, At("from/file"));

        // The last kilobyte is the mark of the end.
        for (var length = 0; length <= archive.Length - 1_024; length += 128)
        {
            var part = archive[..length];
            Assert.Throws<IOException>(() => Unpack(Container, "/old", "file", part));
            Assert.Equal("old to/", List("root"));
            Assert.Contains(File.ReadAllText(At("root/old")), new[] { "old", content });
        }
    }

    [Theory]
    [InlineData("absolute")]
    [InlineData("relative")]
    public void A_link_in_a_container_leads_to_its_own_files(string kind)
    {
        var inside = Directory.CreateDirectory(At("root") + (kind == "absolute" ? At("outside") : "/outside")).FullName;
        File.CreateSymbolicLink(At("root/door"), kind == "absolute" ? At("outside") : "../outside");

        CopyIn("file", "/door");
        Unpack(Container, "/", sourceName: null, TestImage.Tar("door/second = 2"));

        Assert.Equal("file second", List(inside));
        Assert.Equal("secret", List("outside"));
        Assert.Throws<IOException>(() => Pack(Container, "/door/secret"));
    }

    [Theory]
    [InlineData("../outside/new = x")]
    [InlineData("other = x")]
    [InlineData("dir/door -> ../../../outside", "dir/door/new = x")]
    [InlineData("dir/door -> ../../../outside", "dir/door/")]
    [InlineData("dir/door -> ../../../outside", "dir/hard => dir/door/secret")]
    [InlineData("dir/hard => ../../outside/secret")]
    public void An_archive_from_an_instance_reaches_nothing_beside_its_destination(params string[] entries)
    {
        var archive = TestImage.Tar(["dir/", .. entries]);

        Assert.Throws<IOException>(() => Unpack(FileTree.Own, At("root/to"), "dir", archive));

        Assert.Equal("secret", List("outside"));
        Assert.Equal(1u, RawFiles.Inspect(At("outside/secret"))!.Value.Links);
        Assert.Equal(["dir"], RawFiles.List(At("root/to")));
    }

    [Fact]
    public void A_link_that_one_copy_has_left_does_not_lead_the_next_one_elsewhere()
    {
        Unpack(FileTree.Own, At("root/to"), "notes", TestImage.Tar($"notes -> {At("outside/secret")}"));
        var file = TestImage.Tar("notes = x");

        Assert.Throws<IOException>(() => Unpack(FileTree.Own, At("root/to/notes"), "notes", file));
        Unpack(FileTree.Own, At("root/to"), "notes", file);

        Assert.Equal("secret", File.ReadAllText(At("outside/secret")));
        Assert.Equal("notes", List("root/to"));
    }

    [Fact]
    public void Modes_times_hard_links_and_long_names_are_kept_but_no_setuid_bit_for_the_caller()
    {
        var (name, time) = (new string('é', 120) + "\n", new DateTime(2020, 1, 2, 3, 4, 5, DateTimeKind.Utc));
        Libc.Link(At("from/dir/sub/inner"), At($"from/dir/{name}"));
        File.SetUnixFileMode(At("from/dir/sub/inner"), Mode("4750"));
        File.SetLastWriteTimeUtc(At("from/dir/sub/inner"), time);
        File.SetUnixFileMode(At("from/dir/sub"), Mode("2751"));
        Directory.SetLastWriteTimeUtc(At("from/dir/sub"), time);

        CopyIn("dir", "/made");

        var (file, folder) = (
            RawFiles.Inspect(At($"root/made/{name}"))!.Value,
            RawFiles.Inspect(At("root/made/sub"))!.Value
        );
        Assert.Equal((Mode("750"), time, 2u), (file.Mode, file.Modified, file.Links));
        Assert.Equal((Mode("2751"), time), (folder.Mode, folder.Modified));
    }

    [Fact]
    public void A_name_that_is_not_text_is_refused_and_never_changed()
    {
        var odd = At("from/dir/" + RawPath.Decode([0xE9]));
        RawFiles.CreateFile(odd).Dispose();

        var refusal = Assert.Throws<IOException>(() => CopyIn("dir", "/made"));

        RawFiles.Delete(odd);
        Assert.Contains("not valid UTF-8", refusal.Message);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_damaged_archive_is_unpacked_or_refused_with_a_message(int seed)
    {
        var random = new Random(seed);
        var whole =
            seed == 1 ? Pack(FileTree.Own, At("from")) : TestImage.Tar("a/", "a/b = c", "a/d -> b", "a/e => a/b");
        for (var round = 0; round < 40; round++)
        {
            var archive = whole.ToArray();
            for (var changes = 0; changes < 4; changes++)
                archive[random.Next(archive.Length - 1_024)] = (byte)random.Next(256);

            var problem = Record.Exception(() => Unpack(Container, "/to", sourceName: null, archive));

            Assert.True(problem is null or IOException, $"Round {round}: {problem}");
            Assert.DoesNotContain(".crux-cp", List("root"));
        }
    }

    public void Dispose()
    {
        _root.Dispose();
        Launcher.Launching.Trash.Delete(_lab);
    }

    private static UnixFileMode Mode(string octal) => (UnixFileMode)Convert.ToInt32(octal, 8);

    private static byte[] Pack(FileTree tree, string source)
    {
        using var archive = new MemoryStream();
        new FilePacker(tree, source, followLink: false).Write(archive, Assert.Fail);
        return archive.ToArray();
    }

    // Through a pipe's kind of stream, whose length the reader can't check.
    private static void Unpack(FileTree tree, string destination, string? sourceName, byte[] archive)
    {
        using var stream = global::System.IO.Pipelines.PipeReader.Create(new MemoryStream(archive)).AsStream();
        new FileUnpacker(tree, destination, sourceName, CopyOwners.Caller) { FollowsLink = tree != FileTree.Own }.Read(
            stream
        );
    }

    private void CopyIn(string source, string destination) =>
        Unpack(Container, destination, CopyRules.NameOf(source), Pack(FileTree.Own, At($"from/{source}")));

    private string At(string path) => Path.Combine(_lab, path);

    // A folder ends in a slash, and a link in an at sign.
    private string List(string folder) => string.Join(' ', Walk(At(folder), ""));

    private static IEnumerable<string> Walk(string folder, string prefix) =>
        RawFiles
            .List(folder)
            .Order(StringComparer.Ordinal)
            .SelectMany(name =>
                RawFiles.Inspect($"{folder}/{name}") switch
                {
                    { IsDirectory: true } => [$"{prefix}{name}/", .. Walk($"{folder}/{name}", $"{prefix}{name}/")],
                    { IsLink: true } => [$"{prefix}{name}@"],
                    _ => new[] { prefix + name },
                }
            );
}
