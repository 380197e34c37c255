using Crux.Launcher.Containers;
using Crux.Launcher.Launching;
using Crux.Linux;
using Crux.Picket.Tests.Lab;

namespace Crux.Picket.Tests;

/// <summary>The names and link targets in an image are bytes. GNU tar writes the layers.</summary>
public sealed class LayerNameTests : IDisposable
{
    // Latin-1 twins, the character that .NET puts in their place, and names that need an extended header.
    private const string Names = """
        one=$(printf 'caf\351'); two=$(printf 'caf\350'); lost=$(printf 'caf\357\277\275'); long=$(printf '%090d\377' 0)
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Trash.Delete(_folder);

    [Theory]
    [InlineData("gnu")]
    [InlineData("posix")]
    [InlineData("ustar")]
    public void A_layer_and_a_volume_that_is_filled_from_it_have_the_same_bytes_as_the_source(string format)
    {
        Assert.SkipUnless(PicketLab.IsIsolated, "Owners need the machine's root.");
        ShellScript.Run(
            _folder,
            $"""
            {Names}; mkdir -p source/seed image volume; cd source/seed
            echo 1 >$one; echo 2 >$two; echo 3 >$lost; echo 4 >'space '; echo 5 >"$(printf 'a\nb\351')"; ln $one hard
            mkdir $long; echo 6 >$long/$long; ln -s $two link; ln -s "$(printf 'x\ny\351 ')" odd; chown -h 70:71 link
            [ {format} = ustar ] || ln -s $long/$long far
            tar -C .. --format={format} -cf ../../layer.tar seed
            """
        );

        Apply("layer.tar");
        VolumeFiller.Fill(new($"{_folder}/image"), "/seed", $"{_folder}/volume", firstUser: 0);

        const string Compare =
            "diff -r --no-dereference source image; diff -r --no-dereference source/seed volume; stat -c %u:%g volume/link";
        Assert.Equal("70:71", ShellScript.Run(_folder, Compare));
    }

    [Fact]
    public void Whiteouts_and_links_reach_the_name_that_they_spell_and_not_its_twin()
    {
        ShellScript.Run(
            _folder,
            $"""
            {Names}; mkdir -p 1/$one 1/emptied 2/emptied 2/via image outside
            touch 1/$two 1/emptied/$one 2/.wh.$two 2/emptied/.wh..wh..opq 2/via/new; ln -s $one 1/via; ln -s $PWD/outside 1/$lost
            tar -C 1 -cf 1.tar .; tar -C 2 -cf 2.tar .wh.$two emptied via/new
            """
        );

        Apply("1.tar");
        Apply("2.tar");

        Assert.Equal(
            "new",
            ShellScript.Run(_folder, $"{Names}; test ! -e image/$two; ls -A image/emptied; ls outside; ls image/$one")
        );
    }

    [Fact]
    public void A_sparse_file_is_refused_instead_of_being_unpacked_as_its_map()
    {
        ShellScript.Run(_folder, "mkdir image; truncate -s 1M holes; tar --format=posix --sparse -cf layer.tar holes");

        Assert.Contains(
            "sparse",
            Assert.Throws<InvalidDataException>(() => Apply("layer.tar")).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Any_bytes_survive_as_a_path()
    {
        var random = new Random(115);
        byte[] pieces =
        [
            (byte)'a',
            (byte)'/',
            0x80,
            0xA0,
            0xB2,
            0xBD,
            0xBF,
            0xC0,
            0xC3,
            0xE9,
            0xED,
            0xEF,
            0xF0,
            0x9F,
            0xFF,
        ];
        for (var round = 0; round < 20_000; round++)
        {
            var bytes = random.GetItems(pieces, random.Next(9));
            Assert.Equal([.. bytes, 0], RawPath.Encode(RawPath.Decode(bytes)));
        }
        Assert.Equal("café🙂", RawPath.Decode("café🙂"u8));
    }

    [Theory]
    [InlineData(false, "far pipe setuid", "755", 3)]
    [InlineData(true, "far null pipe setuid", "4755", 2)]
    public void What_a_layer_loses_is_counted_and_no_disk_appears_in_it(
        bool isExact,
        string names,
        string mode,
        int altered
    )
    {
        Assert.SkipUnless(PicketLab.IsIsolated, "Devices need the machine's root.");
        ShellScript.Run(
            _folder,
            """
            mkdir source image; cd source
            mknod disk b 8 0; mknod null c 1 3; mkfifo pipe; touch far setuid; chown 100000 far; chmod 4755 setuid
            tar -cf ../layer.tar *
            """
        );
        var stack = new LayerStack(new RootedTree($"{_folder}/image"), isExact: isExact);
        using (var tar = File.Open($"{_folder}/layer.tar", FileMode.Open))
            stack.Apply(tar);

        Assert.Equal(names.Split(' '), RawFiles.List($"{_folder}/image").Order(StringComparer.Ordinal));
        Assert.Equal(Convert.ToInt32(mode, 8), (int)File.GetUnixFileMode($"{_folder}/image/setuid"));
        Assert.Equal(altered, stack.Totals.Altered);
    }

    private void Apply(string name)
    {
        using var tar = File.Open($"{_folder}/{name}", FileMode.Open);
        new LayerStack(new RootedTree($"{_folder}/image")).Apply(tar);
    }
}
