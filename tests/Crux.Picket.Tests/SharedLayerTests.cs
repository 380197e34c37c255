using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Launching;
using Crux.Linux;
using Crux.Picket.Tests.Lab;
using Crux.System.Tests.Lab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>How images lie on a node's disk.</summary>
public sealed class SharedLayerTests : IDisposable
{
    private readonly string _folder;
    private readonly ArtifactStore _store;

    public SharedLayerTests()
    {
        Assert.SkipUnless(PicketLab.IsIsolated && UserBlocks.AreAvailable, "Containers need the machine's root.");
        _folder = Directory.CreateTempSubdirectory().FullName;
        _store = StoreIn(_folder);
    }

    private int LayerCount => Directory.GetDirectories(_store.Layers.Root).Length;

    public void Dispose() => Trash.Delete(_folder);

    [Fact]
    public void Stacked_layers_show_the_same_files_as_layers_that_are_applied_to_one_directory()
    {
        var (random, compared) = (new Random(108), 0);
        string[] names =
        [
            "a",
            "b",
            "a/a",
            "a/b",
            "b/a",
            "a/a/a",
            "a/b/a",
            ".wh.a",
            ".wh.b",
            "a/.wh.a",
            "a/.wh..wh..opq",
            ".wh..wh..opq",
        ];
        for (var round = 0; round < 60; round++)
        {
            var (flat, layers) = (Directory.CreateDirectory($"{_folder}/{round}/flat").FullName, new List<string>());
            for (var depth = 0; depth < 5; depth++)
            {
                string[] kinds = ["/", "/", "/", $" = {depth}", $" = {depth}", " -> /b", " -> a", " => b"];
                var entries = random.GetItems(names, 3).Select(name => name + random.GetItems(kinds, 1)[0]).ToArray();
                var layer = $"{_folder}/{round}/{depth}";
                var failed = Record.Exception(() => Apply(new(flat), entries)) is not null;
                Assert.Equal(
                    failed,
                    Record.Exception(() => LayerBuilder.Build(layer, layers, tree => Apply(tree, entries))) is not null
                );
                layers.Add(layer);
                if (failed)
                    break;
                if (depth == 0)
                    continue;
                Assert.Equal(
                    List(flat),
                    OverlayMount.With(layers.Select(LayerBuilder.TreeOf), null, flat, () => List(flat))
                );
                compared++;
            }
        }
        Assert.InRange(compared, 40, 240);

        static bool Apply(RootedTree tree, string[] entries)
        {
            using var tar = new MemoryStream(TestImage.Tar(entries));
            new LayerStack(tree).Apply(tar);
            return true;
        }
    }

    [Fact]
    public void A_new_version_adds_only_its_changed_layers_and_a_layer_goes_with_its_last_image()
    {
        var (one, two) = (Image("one", ["lib"], ["app = 1"]), Image("two", ["lib"], ["app = 2", ".wh.lib"]));
        var (first, second) = (Ensure(_store, one), Ensure(_store, two));
        Assert.Equal(4, LayerCount);
        // A shared layer must be sent all the same, and an image that is refused leaves nothing.
        var (three, other) = (Image("three", ["lib"], ["app = 3"], ["../outside"]), Image("other", ["other"]));
        Assert.Throws<InvalidDataException>(() => Ensure(_store, three));
        var problem = Assert.Throws<InvalidDataException>(() =>
            Ensure(_store, Image("four", ["lib"]), file => file == 2 ? other.Files[2] : null)
        );
        Assert.Contains("A layer has the digest", problem.Message, StringComparison.Ordinal);
        Assert.Equal(4, LayerCount);

        // A new launcher finds what a crash has left.
        Directory.CreateDirectory($"{_store.Layers.Root}/cut.partial/x");
        Directory.CreateDirectory($"{_store.Layers.Root}/{new string('0', 64)}/upper");
        var next = StoreIn(_folder);
        next.Sweep(new HashSet<string>());
        Assert.Equal(4, LayerCount);
        Assert.True(next.TryRemove(next.PathOf(first)!, () => false));
        Assert.Equal(3, LayerCount);
        Assert.Equal(
            "app bin etc 2",
            new UnpackedImage(next, second).Read(tree => ShellScript.Run(tree.Root, "ls; cat app"))
        );

        // The last image that lists its lower layers is removed while it is being unpacked.
        Ensure(next, one, file =>
        {
            if (file == 3)
                Assert.True(next.TryRemove(next.PathOf(second)!, () => false));
            return null;
        });
        Assert.Equal(
            "app bin etc lib 1",
            new UnpackedImage(next, first).Read(tree => ShellScript.Run(tree.Root, "ls; cat app"))
        );
        Assert.True(next.TryRemove(next.PathOf(first)!, () => false));
        Assert.Equal(0, LayerCount);
    }

    // The first does not fit as an archive, and the second does not fit beside its archive.
    [Theory]
    [InlineData(40)]
    [InlineData(20)]
    public void An_image_that_does_not_fit_is_refused_before_the_disk_is_full(int mebibytes)
    {
        var disk = Directory.CreateDirectory($"{_folder}/disk").FullName;
        File.WriteAllBytes($"{_folder}/zeros", new byte[mebibytes << 20]);
        ShellScript.Run(disk, $"mount -t tmpfs -o size=32M crux-test {disk}");
        try
        {
            var store = StoreIn(disk);
            var refusal = Assert.Throws<InstanceRefusedException>(() =>
                Ensure(store, Image("large", [$"zeros < {_folder}/zeros"]))
            );
            Assert.Contains("too full to unpack", refusal.Message, StringComparison.Ordinal);
            Assert.Empty(Directory.GetFileSystemEntries(store.Layers.Root));
            Assert.True(Directory.Exists(store.PathOf(Ensure(store, Image("small", ["file"])))));
        }
        finally
        {
            OverlayMount.Unmount(disk);
        }
    }

    [Fact]
    public void Without_extended_attributes_an_image_is_unpacked_into_one_directory()
    {
        var (disk, image) = (
            Directory.CreateDirectory($"{_folder}/disk").FullName,
            Image("image", ["a/old", "b"], ["a/.wh..wh..opq", ".wh.b"])
        );
        ShellScript.Run(disk, $"mount -t ramfs crux-test {disk}");
        try
        {
            var store = StoreIn(disk);
            var path = store.PathOf(Ensure(store, image))!;
            Assert.StartsWith("image-", Path.GetFileName(path), StringComparison.Ordinal);
            Assert.Equal("a bin etc", ShellScript.Run($"{path}/rootfs", "ls; ls a"));
            Assert.Empty(Directory.GetFileSystemEntries(store.Layers.Root));
        }
        finally
        {
            OverlayMount.Unmount(disk);
        }
    }

    [Fact]
    public void Attributes_are_kept_except_those_that_overlayfs_or_the_machine_obeys()
    {
        var name = new string('n', 120);
        ShellScript.Run(
            _folder,
            $"""
            mkdir -p tree/dir; cd tree; touch {name} last; chown 70 {name}; setfattr -n user.binary -v 0x0aff0a00 {name}
            setcap cap_dac_override,cap_fowner,cap_net_bind_service=ep {name}
            setfattr -n system.posix_acl_access -v 0x0200000001000600ffffffff020004000a00000004000400ffffffff10000400ffffffff20000000ffffffff last
            for a in trusted.overlay.opaque user.overlay.opaque trusted.other security.other user.kept; do setfattr -n $a -v y dir; done
            tar --xattrs --xattrs-include='*' -cf ../layer.tar dir {name} last
            """
        );
        var image = new TestImage(
            $"{_folder}/image",
            "{}",
            [
                ["dir/below"],
            ],
            topLayer: File.ReadAllBytes($"{_folder}/layer.tar")
        );
        var spec = Ensure(_store, image);
        var top = LayerBuilder.TreeOf(_store.TreesOf(_store.PathOf(spec)!).Last());
        Assert.DoesNotMatch("opaque|other", ShellScript.Run(top, "getfattr -m - dir"));
        const string Show =
            "ls dir; getfattr --only-values -n user.kept dir; getfattr -e hex -n user.binary n*; getcap n*; getfattr -e hex -d -m acl last";
        Assert.Matches(
            "^below y.*=0x0aff0a00 .* cap_dac_override,cap_fowner=ei cap_net_bind_service.ep .*020004000a000000",
            new UnpackedImage(_store, spec).Read(tree => ShellScript.Run(tree.Root, Show))
        );
    }

    private static ArtifactStore StoreIn(string folder) =>
        new(Directory.CreateDirectory($"{folder}/artifacts").FullName);

    /// <param name="replace">Gets the number of each file that is asked for, and may name another.</param>
    private static InstanceSpec Ensure(ArtifactStore store, TestImage image, Func<int, string?>? replace = null)
    {
        var (spec, next) = (Sleeper("a").In(image), 0);
        store.Ensure(spec, Send());
        return spec;

        IEnumerable<ReadOnlyMemory<byte>> Send()
        {
            var file = next++;
            yield return File.ReadAllBytes(replace?.Invoke(file) ?? image.Files[file]);
        }
    }

    private static string List(string folder) =>
        string.Join(
            ' ',
            new DirectoryInfo(folder)
                .GetFileSystemInfos()
                .OrderBy(it => it.Name)
                .Select(it =>
                    it.LinkTarget is { } target
                        ? $"{it.Name}->{target}"
                        : $"{it.Name}:{(int)it.UnixFileMode}({(it is DirectoryInfo ? List(it.FullName) : File.ReadAllText(it.FullName))})"
                )
        );

    private TestImage Image(string name, params string[][] layers) => new($"{_folder}/{name}", "{}", layers);
}
