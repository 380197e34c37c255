using System.Diagnostics;
using Crux.Plumbing.Archives;

namespace Crux.Pastiche.Tests.Archives;

/// <summary>What is published comes back under the same bytes, or is refused.</summary>
public sealed class OddNameTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crux-").FullName;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => Run($"rm -rf {_folder}");

    [Theory]
    [InlineData("touch $odd")]
    [InlineData("mkdir $odd")]
    [InlineData("ln -s $odd link")]
    public void A_name_or_a_target_that_is_not_UTF8_is_refused(string script)
    {
        Run(
            $"mkdir app; cd app; odd=$(printf 'caf\\351'); {script}; tar -cf ../gnu.tar .; tar --format=posix -cf ../posix.tar ."
        );

        Assert.All(["app", "gnu.tar", "posix.tar"], source =>
        {
            var problem = Assert.Throws<InvalidDataException>(() =>
                ArtifactTree.Open($"{_folder}/{source}", ArchiveLimits.Default, Cancel)
            );
            Assert.Contains("not valid UTF-8", problem.Message, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("app")]
    [InlineData("gnu.tar")]
    [InlineData("posix.tar")]
    public async Task Any_other_name_and_target_comes_back_the_same(string source)
    {
        var random = new Random(115);
        // .NET refuses a PAX header with a line feed in a name.
        string[] pieces =
        [
            " ",
            source == "posix.tar" ? "\r" : "\n",
            "\t",
            "\\",
            "=",
            "*",
            "é",
            "e\u0301",
            "🙂",
            "a",
            new('x', 45),
        ];
        var app = Directory.CreateDirectory($"{_folder}/app").FullName;
        for (var number = 0; number < 100; number++)
        {
            File.WriteAllText($"{app}/{Some()}{number}f{Some()}", $"{number}");
            File.CreateSymbolicLink($"{app}/{Some()}{number}l{Some()}", $"{Some()}{Some()}");
        }
        Run("tar -C app -cf gnu.tar .; tar -C app --format=posix -cf posix.tar .");

        using var tree = ArtifactTree.Open($"{_folder}/{source}", ArchiveLimits.Default, Cancel);
        using var tar = new MemoryStream();
        await ArtifactArchive.PackAsync(tree.Entries, tar, Cancel);
        tar.Position = 0;
        ArtifactArchive.Unpack(tar, $"{_folder}/back");

        Run("diff -r --no-dereference app back");

        string Some() => string.Concat(random.GetItems(pieces, 2));
    }

    private void Run(string script)
    {
        var start = new ProcessStartInfo("sh", ["-ec", $"exec 2>&1; {script}"])
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
        };
        using var shell = Process.Start(start)!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.True(shell.ExitCode == 0, output);
    }
}
