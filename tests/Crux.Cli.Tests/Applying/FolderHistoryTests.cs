namespace Crux.Cli.Tests.Applying;

public sealed class FolderHistoryTests(ApplyFlock flock) : IClassFixture<ApplyFlock>
{
    [Fact]
    public async Task A_changed_large_folder_is_a_change_of_files_and_not_of_the_image()
    {
        const string Project = $$"""
            services:
              app: {build: ., {{ApplyFlock.Nowhere}}, volumes: ["./site:/site:ro"]}
            """;
        flock.Build("pages", "app", "1");
        foreach (var letter in "ab")
        {
            flock.Write("pages/site/index.html", new string(letter, 300_000));
            await flock.Root.RunAsync($"apply {flock.Write("pages/compose.yaml", Project)}");
        }

        Assert.EndsWith("changed pages-app: files\n", (await flock.Root.RunAsync("history pages")).Out);
    }
}
