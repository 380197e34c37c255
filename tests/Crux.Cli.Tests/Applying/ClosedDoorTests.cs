using System.Text;
using Crux.Intent.Lists;
using Crux.Operations;

namespace Crux.Cli.Tests.Applying;

/// <summary>The role view reads no private file, and no port of the node leads around a guard.</summary>
public sealed class ClosedDoorTests(ApplyFlock flock) : IClassFixture<ApplyFlock>
{
    private const string Password = "quince-4711",
        Key = $"-----BEGIN PRIVATE KEY-----\n{Password}\n-----END PRIVATE KEY-----\n",
        Program = "exec \"/bin/true\"\n port http",
        Guard = "{ allow \"10.0.0.0/8\" }";

    [Fact]
    public async Task The_values_of_a_private_file_are_imported_as_secrets()
    {
        var file = WritePrivate("app.env", $"STRIPE={Password}\nEMPTY=\n");

        await flock.Root.RunAsync($"manifest import pay1 {file}", "its values are secrets");

        Assert.Equal(Password, (await flock.ReadSecretsAsync("pay1"))["STRIPE"]);
        await AssertHiddenAsync();
        var keys = await flock.ReadKeysAsync("pay1");
        await flock.Root.RunAsync($"manifest import pay1 {file}");
        Assert.Equal(keys, await flock.ReadKeysAsync("pay1"));
    }

    [Fact]
    public async Task A_private_file_gives_no_new_value_to_a_key_that_lists_read_as_a_plain_one()
    {
        await flock.Root.RunAsync($"manifest import old1 {WritePrivate("old.env", "MODE=fast")} --plain");
        await flock.Root.RunAsync("manifest get old1", "fast");

        await flock.RefuseAsync(
            "old1",
            $"manifest import old1 {WritePrivate("old.env", $"MODE={Password}")}",
            "--plain",
            ExitCode.Refused
        );
    }

    [Fact]
    public async Task The_role_view_can_not_get_a_program_with_its_env_file()
    {
        File.SetUnixFileMode(flock.Write("program/start", "#!/bin/sh\n"), (UnixFileMode)0b111_101_101);
        WritePrivate("program/.env", $"STRIPE={Password}");
        await flock.Root.RunAsync($"run {flock.At("program")} --as program1_1 --exec start --count 0");
        var archive = (await flock.ReadIntentAsync()).Lists["program1"].Body.Artifacts[0].Checksum;
        var node = flock.Flock[1];
        var viewer =
            $"--host {node.View.Current.Members[0].Address} --node-id {node.Id} {await flock.AddOperatorAsync("door-viewer", "view")}";

        await flock.Root.RunAsync(
            $"files get {archive} --out {flock.At("copy")} {viewer}",
            "role operate",
            ExitCode.Refused
        );
    }

    [Fact]
    public async Task A_key_in_a_folder_goes_into_an_archive_or_is_refused()
    {
        flock.Build("keys", "app", "1");
        flock.Write("keys/tls/site.pem", Key);
        WritePrivate("keys/conf/db", Password);

        await ApplyAsync(
            "keys",
            "image \"./keys-app.image.tar\"\n files \"/tls\" from \"tls\"\n files \"/conf\" from \"conf\""
        );

        Assert.Equal(2, ListedFolders.ArchivesOf((await flock.ReadIntentAsync()).Lists["keys"].Body).Count());
        await ApplyAsync("keys", $"{Program}\n files \"tls\" from \"tls\"", "has a private key", ExitCode.No);
        await ApplyAsync("keys", $"{Program}\n file \"db\" from \"conf/db\"", "not all users may read", ExitCode.No);
        await AssertHiddenAsync();
    }

    [Theory]
    [InlineData("listen 80", ExitCode.Ok)]
    [InlineData($"password = {Password}", ExitCode.No)]
    public async Task Where_every_file_is_private_only_one_with_a_password_is_refused(string text, int code)
    {
        WritePrivate("umask/conf", text);
        var list = WritePrivate(
            "umask/umask.khan",
            $"run umask7 where name == \"none\" {{\n {Program}\n file \"conf\" from \"conf\"\n}}"
        );

        await flock.Root.RunAsync($"apply {list}", code: code);
    }

    [Theory]
    [InlineData("box", "image \"./box-app.image.tar\"\n port redis = 6379", true)]
    [InlineData("shown", "image \"./shown-app.image.tar\"\n port redis = 6379 publish 6379", true)]
    [InlineData("host", "image \"./host-app.image.tar\"\n network host", false)]
    [InlineData("guarded", $"{Program}\n route \"a.example\" {Guard}", true)]
    [InlineData("open", $"{Program}\n route \"b.example\"", false)]
    public async Task A_new_container_and_a_guarded_service_have_a_private_network(
        string list,
        string lines,
        bool isPrivate
    )
    {
        flock.Build(list, "app", "1");

        await ApplyAsync(list, lines);

        Assert.Equal(isPrivate, await IsPrivateAsync(list));
    }

    [Fact]
    public async Task A_first_guard_closes_the_port_of_a_service_that_runs_and_no_line_publishes_it_for_all()
    {
        const string Route = "route \"c.example\"";
        await ApplyAsync("first", $"{Program}\n {Route}");

        await ApplyAsync("first", $"{Program}\n {Route} {Guard}", "gets a private network");

        Assert.True(await IsPrivateAsync("first"));
        await ApplyAsync(
            "first",
            $"{Program} = 80 publish 8080\n {Route} {Guard}",
            "leads around the guards",
            ExitCode.No
        );
        await ApplyAsync("first", $"{Program} = 80 publish 8080 on 127.0.0.1\n {Route} {Guard}");
    }

    [Fact]
    public async Task A_container_that_runs_on_the_machines_network_stays_there_until_it_changes()
    {
        const string Lines = $"image \"./old-app.image.tar\"\n port http\n route \"d.example\" {Guard}";
        flock.Build("old", "app", "1");
        await ApplyAsync("old", Lines);
        await flock.RewriteAsync("old", body => body.Confined.Clear());

        await ApplyAsync("old", Lines, "its ports lead around the guards");
        Assert.False(await IsPrivateAsync("old"));

        await ApplyAsync("old", $"{Lines}\n memory 1GiB", "gets a private network");
        Assert.True(await IsPrivateAsync("old"));
    }

    private async Task<bool> IsPrivateAsync(string list) =>
        (await flock.ReadIntentAsync()).Lists[list].Services[0].SpecFor("id", 0).PrivateNetwork;

    private Task<Transcript> ApplyAsync(string list, string lines, string words = "", int code = ExitCode.Ok)
    {
        var file = flock.Write($"{list}/{list}.khan", $"run {list}7 where name == \"none\" {{\n {lines}\n}}");
        return flock.Root.RunAsync($"apply {file}", words, code);
    }

    private async Task AssertHiddenAsync() =>
        Assert.DoesNotContain((await flock.ListAsync("crux/")).Entries, entry =>
            entry.Value.Span.IndexOf(Encoding.UTF8.GetBytes(Password)) >= 0
        );

    private string WritePrivate(string name, string text)
    {
        var path = flock.Write(name, text);
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        return path;
    }
}
