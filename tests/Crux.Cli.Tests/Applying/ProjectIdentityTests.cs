using System.Text.RegularExpressions;
using Crux.Operations;

namespace Crux.Cli.Tests.Applying;

/// <summary>A project keeps its name, its data and its instances, and gets those of no other.</summary>
public sealed class ProjectIdentityTests(ApplyFlock flock) : IClassFixture<ApplyFlock>
{
    private const string Volume = ", volumes: ['pg:/d']";

    [Fact]
    public async Task A_project_whose_name_collides_can_neither_replace_nor_delete_the_other()
    {
        var first = Write("my_shop", "my-shop");
        var second = Write("my-shop", "my-shop");
        await flock.Root.RunAsync($"apply {first}");

        foreach (var verb in new[] { "plan", "apply", "delete" })
            await flock.RefuseAsync("my-shop", $"{verb} {second}", "--project-name my_shop");
        await flock.Root.RunAsync($"apply {first} --only db");
        await flock.RefuseAsync("my-shop", $"apply {second}", "--project-name my_shop");
    }

    [Fact]
    public async Task Another_name_of_a_volume_is_other_data_and_no_second_project_can_have_it()
    {
        await flock.Root.RunAsync($"apply {Write("prod", "prod", Volume, "{name: pg_prod}")}");

        Assert.Equal(
            "pg_prod",
            (await flock.ReadIntentAsync()).Lists["prod"].Services[0].Statement.Program.NamedVolumes[0].Name
        );
        await flock.RefuseAsync(
            "staging",
            $"apply {Write("staging", "staging", Volume, "{name: pg_prod}")}",
            "can't share a volume"
        );
    }

    [Fact]
    public async Task A_deployed_project_is_not_renamed_by_the_files_of_a_variable()
    {
        var project = Write("named", "named");
        await flock.Root.RunAsync($"apply {project}");
        await flock.RewriteAsync("named", body => body.Source = WithoutRecord(body.Source));
        flock.Write("named/prod.yaml", "name: other");
        flock.Write("named/.env", "COMPOSE_FILE=compose.yaml:prod.yaml");

        await flock.RefuseAsync("other", $"apply {project}", "--project-name named");
    }

    [Fact]
    public async Task A_deployed_service_gets_what_this_release_adds_only_when_it_is_replaced_anyway()
    {
        const string Keys = ", ports: ['8080:80'], logging: {driver: none}, cpus: 1";
        var project = Write("held", "held", Keys);
        await flock.Root.RunAsync($"apply {project}");
        await flock.RewriteAsync("held", body =>
            body.Source = Regex.Replace(WithoutRecord(body.Source), " ipv6|logs off|reserve cpu 0", "")
        );
        var digests = await flock.ReadDigestsAsync("held");

        await flock.Root.RunAsync($"apply {project}", "runs on as it was applied");
        await flock.Root.RunAsync($"apply {project}", "is unchanged");
        await flock.Root.RunAsync($"apply {project} --only db");
        Assert.Equal(digests, await flock.ReadDigestsAsync("held"));

        await flock.Root.RunAsync($"apply {Write("held", "held", $"{Keys}, user: app")}");
        var program = (await flock.ReadIntentAsync()).Lists["held"].Services[0].Statement.Program;
        Assert.Equal((true, "::"), (program.DiscardsOutput, program.Network.Ports[0].Ipv6Address));
    }

    [Theory]
    [InlineData("once")]
    [InlineData("run")]
    public async Task A_block_that_would_get_an_empty_folder_for_the_volume_of_its_list_is_refused(string word)
    {
        var list = flock.Write(
            "shadow.khan",
            $"volume uploads\n{word} copy1 {{\n exec \"/bin/true\"\n volume uploads\n}}"
        );

        await flock.Root.RunAsync($"apply {list}", "mount uploads", ExitCode.No);
    }

    private static string WithoutRecord(string source) => Regex.Replace(source, "# Project: .*\n", "");

    private string Write(string folder, string list, string keys = "", string volume = "{}")
    {
        flock.Build(list, "db", "1");
        var text = $"services: {{db: {{build: ., {ApplyFlock.Nowhere}{keys}}}}}\nvolumes: {{pg: {volume}}}";
        var path = flock.Write($"{folder}/compose.yaml", text);
        if (folder != list)
            File.Copy(
                flock.At($"{list}/{list}-db.image.tar"),
                flock.At($"{folder}/{list}-db.image.tar"),
                overwrite: true
            );
        return path;
    }
}
