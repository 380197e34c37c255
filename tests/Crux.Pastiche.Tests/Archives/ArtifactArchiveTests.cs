using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Crux.Plumbing.Archives;

namespace Crux.Pastiche.Tests.Archives;

public sealed class ArtifactArchiveTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crux-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Target => At("target");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_directory_and_its_archives_pack_to_the_same_fixed_bytes()
    {
        var source = MakeProgram();
        var expected = await PackAsync(source);
        File.SetLastWriteTimeUtc(Path.Join(source, "bin/run"), new DateTime(2001, 2, 3, 4, 5, 6, DateTimeKind.Utc));
        using var tar = Process.Start("tar", ["-C", source, "-cf", At("app.tar"), "."]);
        await tar.WaitForExitAsync(Cancel);
        await using (var zip = new GZipStream(File.Create(At("no-extension")), CompressionLevel.Fastest))
            await zip.WriteAsync(await File.ReadAllBytesAsync(At("app.tar"), Cancel), Cancel);

        Assert.Equal(expected, await PackAsync(source));
        Assert.Equal(expected, await PackAsync(At("app.tar")));
        Assert.Equal(expected, await PackAsync(At("no-extension")));
        // Another checksum would make every republish of an unchanged program fail.
        Assert.Equal(
            "a85ded94a5f6aa83e4e70d08a2732371d4536a638cb6c90fc6999d4946d8f82c",
            Convert.ToHexStringLower(SHA256.HashData(expected))
        );
    }

    [Fact]
    public async Task Inner_links_run_bits_long_names_and_empty_directories_survive()
    {
        ArtifactArchive.Unpack(new MemoryStream(await PackAsync(MakeProgram())), Target);

        Assert.Equal("bin/run", new FileInfo(Path.Join(Target, "start")).LinkTarget);
        Assert.Equal("#!/bin/sh\n", await File.ReadAllTextAsync(Path.Join(Target, "start"), Cancel));
        Assert.Equal(
            ["755", "755", "644", "755"],
            new[] { "", "bin/run", new string('é', 100), "empty" }.Select(ModeOf)
        );
    }

    [Fact]
    public void Special_bits_are_dropped_and_a_hard_link_becomes_a_copy()
    {
        var setuid = FileEntry("run", 3);
        setuid.Mode = UnixFileMode.SetUser | UnixFileMode.SetGroup | UnixFileMode.UserExecute | UnixFileMode.OtherWrite;

        ArtifactArchive.Unpack(
            Tar(setuid, new PaxTarEntry(TarEntryType.HardLink, "again") { LinkName = "./run" }),
            Target
        );

        Assert.Equal(["755", "755"], new[] { "run", "again" }.Select(ModeOf));
        Assert.Equal(3, new FileInfo(Path.Join(Target, "again")).Length);
    }

    [Theory]
    [InlineData("../escaped", "leads outside")]
    [InlineData("a/../../escaped", "leads outside")]
    [InlineData("up>..", "leads outside")]
    [InlineData("up>/", "leads outside")]
    [InlineData("up>here/.. here>.", "leads outside")]
    [InlineData("up>.. up/escaped", "both a directory and a file or link")]
    [InlineData("up>../escaped up", "twice")]
    [InlineData("a>b b>a", "loop")]
    [InlineData("copy=../escaped", "leads outside")]
    [InlineData("copy=missing", "not an earlier file")]
    [InlineData("pipe|", "device, a pipe")]
    public void An_entry_that_is_not_allowed_is_refused_and_nothing_stays(string entries, string message)
    {
        using var tar = Tar([FileEntry("first/good", 1), .. entries.Split(' ').Select(Parse)]);

        Assert.Contains(
            message,
            Assert.Throws<InvalidDataException>(() => ArtifactArchive.Unpack(tar, Target)).Message,
            StringComparison.Ordinal
        );
        Assert.Equal([Target], Directory.GetFileSystemEntries(_folder, "*", SearchOption.AllDirectories));
    }

    [Fact]
    public void An_absolute_path_is_refused()
    {
        Assert.Throws<InvalidDataException>(() => ArtifactArchive.Unpack(Tar(FileEntry(At("escaped"), 1)), Target));
        Assert.False(File.Exists(At("escaped")));
    }

    [Fact]
    public void An_archive_over_a_limit_is_refused_and_cleaned_up()
    {
        var limits = new ArchiveLimits(MaxBytes: 100, MaxEntries: 3);
        string Refusal(params TarEntry[] entries) =>
            Assert.Throws<InvalidDataException>(() => ArtifactArchive.Unpack(Tar(entries), Target, limits)).Message;

        Assert.Contains(
            "more than 100 bytes",
            Refusal(FileEntry("a", 60), FileEntry("b", 41)),
            StringComparison.Ordinal
        );
        Assert.Contains("more than 100 bytes", Refusal(FileEntry("a", 60), Parse("b=a")), StringComparison.Ordinal);
        Assert.Contains("more than 3 entries", Refusal(FileEntry("a/b/c/d", 0)), StringComparison.Ordinal);
        Assert.Contains(
            "more than 3 entries",
            Refusal([.. Enumerable.Range(0, 9).Select(_ => new PaxTarEntry(TarEntryType.Directory, "a"))]),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "header is too large",
            Refusal(FileEntry(new string('a', 100_000), 0)),
            StringComparison.Ordinal
        );
        Assert.Empty(Directory.GetFileSystemEntries(Target));
        ArtifactArchive.Unpack(Tar(FileEntry("a/b", 60), FileEntry("c", 40)), Target, limits);
    }

    [Fact]
    public void A_directory_that_is_not_empty_is_left_alone()
    {
        File.WriteAllText(At("kept"), "mine");
        Assert.Throws<IOException>(() => ArtifactArchive.Unpack(Tar(FileEntry("a", 1)), _folder));
        Assert.Equal([At("kept")], Directory.GetFileSystemEntries(_folder));
    }

    [Fact]
    public async Task A_pipe_or_an_outside_link_in_a_directory_is_refused_when_packing()
    {
        var source = MakeProgram();
        File.CreateSymbolicLink(Path.Join(source, "data"), _folder);
        Assert.Contains(
            "'data' leads outside",
            (await Assert.ThrowsAsync<InvalidDataException>(() => PackAsync(source))).Message,
            StringComparison.Ordinal
        );

        File.Delete(Path.Join(source, "data"));
        using var mkfifo = Process.Start("mkfifo", [Path.Join(source, "pipe")]);
        await mkfifo.WaitForExitAsync(Cancel);
        Assert.Contains(
            "a pipe",
            (await Assert.ThrowsAsync<InvalidDataException>(() => PackAsync(source))).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_damaged_archive_unpacks_or_is_refused_with_nothing_left()
    {
        var random = new Random(87);
        var intact = await PackAsync(MakeProgram());
        var refused = 0;
        for (var round = 0; round < 300; round++)
        {
            var bytes = intact[..(round % 3 == 0 ? random.Next(intact.Length) : intact.Length)];
            for (var flips = round % 3; flips > 0; flips--)
                bytes[(random.Next(bytes.Length) & ~511) + random.Next(200)] = (byte)random.Next(256);
            try
            {
                new Extraction(Target, ArchiveLimits.Default, durable: false).Run(new MemoryStream(bytes), Cancel);
            }
            catch (InvalidDataException)
            {
                refused++;
                Assert.Empty(Directory.GetFileSystemEntries(Target));
            }
            Directory.Delete(Target, recursive: true);
        }
        Assert.InRange(refused, 50, 299);
    }

    [Fact]
    public void No_accepted_set_of_links_leads_outside_as_the_kernel_resolves_it()
    {
        var random = new Random(2292);
        string PathFrom(params string[] parts) => string.Join('/', random.GetItems(parts, random.Next(1, 4)));
        File.WriteAllText(At("outside"), "");
        var accepted = 0;
        for (var round = 0; round < 500; round++)
        {
            var links = Enumerable
                .Range(0, 3)
                .Select(_ => (Name: PathFrom("a", "b", "c"), To: PathFrom("a", "b", "c", ".", "..")))
                .ToList();
            try
            {
                new Extraction(Target, ArchiveLimits.Default, durable: false).Run(
                    Tar([.. links.Select(link => Parse($"{link.Name}>{link.To}"))]),
                    Cancel
                );
                accepted++;
                Assert.All(links, link => Assert.False(File.Exists(Path.Join(Target, link.Name, "outside"))));
            }
            catch (InvalidDataException)
            {
                Assert.Empty(Directory.GetFileSystemEntries(Target));
            }
            Directory.Delete(Target, recursive: true);
        }
        Assert.InRange(accepted, 50, 450);
    }

    private static PaxTarEntry FileEntry(string name, int sizeBytes) =>
        new(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(new byte[sizeBytes]) };

    // "a>b" is a symbolic link, "a=b" a hard link, "a|" a pipe, and anything else a file.
    private static PaxTarEntry Parse(string text) =>
        text.Split('>') is [var link, var target]
            ? new PaxTarEntry(TarEntryType.SymbolicLink, link) { LinkName = target }
        : text.Split('=') is [var copy, var original]
            ? new PaxTarEntry(TarEntryType.HardLink, copy) { LinkName = original }
        : text.EndsWith('|') ? new PaxTarEntry(TarEntryType.Fifo, text[..^1])
        : FileEntry(text, 1);

    private static MemoryStream Tar(params TarEntry[] entries)
    {
        var tar = new MemoryStream();
        using (var writer = new TarWriter(tar, leaveOpen: true))
            Array.ForEach(entries, writer.WriteEntry);
        tar.Position = 0;
        return tar;
    }

    private static async Task<byte[]> PackAsync(string path)
    {
        using var tree = ArtifactTree.Open(path, ArchiveLimits.Default, Cancel);
        using var tar = new MemoryStream();
        await ArtifactArchive.PackAsync(tree.Entries, tar, Cancel);
        return tar.ToArray();
    }

    private string At(string name) => Path.Join(_folder, name);

    private string ModeOf(string name) => Convert.ToString((int)File.GetUnixFileMode(Path.Join(Target, name)), 8);

    private string MakeProgram()
    {
        var source = At("source");
        Directory.CreateDirectory(Path.Join(source, "bin"));
        Directory.CreateDirectory(Path.Join(source, "empty"));
        File.WriteAllText(Path.Join(source, "bin/run"), "#!/bin/sh\n");
        File.SetUnixFileMode(Path.Join(source, "bin/run"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        File.WriteAllText(Path.Join(source, new string('é', 100)), "data");
        File.WriteAllText(Path.Join(source, ".hidden"), "");
        File.CreateSymbolicLink(Path.Join(source, "start"), "bin/run");
        return source;
    }
}
