namespace Crux.Cli.Tests.Placement;

public sealed class ImportCommandTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task It_needs_no_flock_and_prints_a_list_that_passes_the_check()
    {
        File.WriteAllText(
            _folder.At("compose.yaml"),
            "services:\n  web:\n    image: a\n    volumes: ['./app.conf:/app.conf', '/srv/films:/films']\n"
        );
        File.WriteAllText(_folder.At("compose.override.yaml"), "services: {web: {image: b}}");
        File.WriteAllText(_folder.At("app.conf"), "root ${unknown};");

        var import = await Transcript.OfAsync("import", _folder.At("compose.yaml"), "-p", "shop");
        File.WriteAllText(_folder.At("shop.khan"), import.Out);

        Assert.Equal((0, 0), (import.Code, (await Transcript.OfAsync("khan", "check", _folder.At("shop.khan"))).Code));
        Assert.Contains("run shop-web {\n  image \"b\"", import.Out);
        Assert.Contains("compose.yaml:4: todo: web: It runs only on a node", import.Error);
        Assert.Contains("image \"a\"", (await Transcript.OfAsync("import", "-f", _folder.At("compose.yaml"))).Out);
    }

    [Fact]
    public async Task A_refused_project_has_no_list()
    {
        File.WriteAllText(_folder.At("compose.yaml"), "services:\n  web:\n    image: a\n    privileged: true\n");

        var text = await Transcript.OfAsync("import", _folder.At("compose.yaml"));
        var json = await Transcript.OfAsync("import", _folder.At("compose.yaml"), "--json");

        Assert.Equal((1, "", 1), (text.Code, text.Out, json.Code));
        var message = Assert.Single(json.Json.GetProperty("messages").EnumerateArray());
        Assert.Equal(
            "error 4 web",
            $"{message.GetProperty("kind")} {message.GetProperty("line")} {message.GetProperty("service")}"
        );
    }
}
