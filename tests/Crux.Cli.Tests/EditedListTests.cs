using Crux.Cli.Dashboard;
using Crux.Intent;
using Crux.Intent.Muster;

namespace Crux.Cli.Tests;

public sealed class EditedListTests
{
    private const string Text = "run web1 x2 {\n  image \"./web.tar\"\n  file \"web.conf\" from \"web.tmpl\"\n}\n";

    [Fact]
    public void An_edited_list_keeps_the_applied_templates_and_images()
    {
        var body = Resolve(Text.Replace("x2", "x3"));
        Assert.Equal(("listen", "sha256:ab"), (body.Templates["web.tmpl"], Assert.Single(body.Artifacts).Checksum));
    }

    [Theory]
    [InlineData("web.tmpl")]
    [InlineData("web.tar")]
    public void It_names_no_other_file_of_the_operators_machine(string file) =>
        Assert.Contains("only the folders, templates and images of the applied list", Assert.Throws<Failure>(() => Resolve(Text.Replace(file, "crux.dll"))).Message);

    private static ListBody Resolve(string text) => EditedList.Resolve(
        "shop", text, new() { Source = Text, Templates = { ["web.tmpl"] = "listen" }, Artifacts = { new ListArtifact { Instance = "web1_0", Checksum = "sha256:ab" } } },
        Array.Empty<MusterRecord>().ToLookup(record => record.Api));
}
