using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

public sealed class FolderRulesTests
{
    [Theory]
    [InlineData("a/ a/b a/up>../c a/self>. c", null)]
    [InlineData("out>../x", "may lead out")]
    [InlineData("out>/etc", "may lead out")]
    [InlineData("a/ a/top>.. a/out>top/..", "may lead out")]
    [InlineData("a/ link>a link/b", "malformed")]
    [InlineData("link>b link", "malformed")]
    [InlineData("../a", "A path in it")]
    public void A_folder_holds_nothing_that_leads_out_of_it(string entries, string? expected)
    {
        var folder = new FolderSpec { Path = "conf", Entries = { entries.Split(' ').Select(EntryOf) } };

        var problem = SpecRules.FindProblem(Exec("a", "/bin/true").With(it => it.Folders.Add(folder)));

        Assert.Contains(expected ?? "accepted", problem ?? "accepted");

        static FolderEntry EntryOf(string text) =>
            text.Split('>') switch
            {
                [var path, var target] => new() { Path = path, Link = target },
                _ when text.EndsWith('/') => new() { Path = text[..^1], Directory = true },
                _ => new() { Path = text, Content = Google.Protobuf.ByteString.Empty },
            };
    }

    [Fact]
    public void A_launcher_refuses_overlapping_paths_and_special_modes()
    {
        var spec = Exec("a", "/bin/true").WithFile("conf/a", "");

        Assert.Contains(
            "overlaps",
            SpecRules.FindProblem(spec.Clone().With(it => it.Folders.Add(new FolderSpec { Path = "conf" })))
        );
        Assert.Contains("0777 at most", SpecRules.FindProblem(spec.Clone().With(it => it.Files[0].Mode = 0x9ED)));
    }
}
