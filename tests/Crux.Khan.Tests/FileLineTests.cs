using Crux.Khan.Model;

namespace Crux.Khan.Tests;

public sealed class FileLineTests
{
    [Fact]
    public void A_file_may_have_a_mode_and_a_folder_is_named_like_a_file()
    {
        var program = Read(
            "file \"/a/key\" from \"k\" mode 0600\nfile \"b\" from \"k\"\nfiles \"/a/conf.d/\" from \"./c\""
        )
            .Services[0]
            .Program;

        Assert.Equal([new FileLine("/a/key", "k", 0x180), new FileLine("b", "k", null)], program.Files);
        Assert.Equal([("/a/conf.d", "c")], program.Folders);
    }

    [Theory]
    [InlineData("file \"a\" from \"a\" mode 4755", "is not a mode")]
    [InlineData("file \"a\" from \"a\" mode 0680", "is not a mode")]
    [InlineData("file \"a\" from \"a\" mode 0200", "could not read")]
    [InlineData("files \"a\" from \"a\" mode 0600", "has no 'mode'")]
    [InlineData("files \"a\" from \"a\" private", "at an absolute path")]
    [InlineData("files \"a\" from \"/etc\"", "in the list's folder")]
    [InlineData("files \"a\" from \"../a\"", "can't be used as a path")]
    [InlineData("files \"a\" from \"a\"\nfile \"a/b\" from \"b\"", "earlier 'files' line")]
    [InlineData("file \"a/b\" from \"b\"\nfiles \"a\" from \"a\"", "earlier 'file' line")]
    [InlineData("env A = \"${secret.bank--db1/password}\"", "names no service")]
    [InlineData("env A = \"${secret.db1/}\"", "no valid key")]
    [InlineData("env A = \"${manifest.db1/host}\"", "no valid key")]
    [InlineData("args \"${secret.db1/password}\"", "can't be used here")]
    public void A_mistake_is_named(string lines, string expected) =>
        Assert.Contains(expected, Assert.Single(Read(lines).Errors).Message);

    private static KhanList Read(string lines) => KhanList.Read($"run web1 {{\n{lines}\n}}");
}
