using Crux.System.Tests.Lab;
using Crux.System.Tests.Manual;

namespace Crux.System.Tests.Guests;

/// <summary>The tutorial's last step needs DRBD, so it runs in guests. Its commands are typed on the operator's machine.</summary>
[Trait("Length", "Long")]
public sealed class TutorialEndTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public Task A_running_database_gains_its_copy_and_then_outlives_its_machine() =>
        GuestStory.RunAsync(async site =>
        {
            await site.StartFlockAsync();
            await PrepareAsync(site);
            var page = await File.ReadAllTextAsync(Path.Combine(Programs.Root, ManualTests.Tutorial), Cancel);
            var sections = page.Split("\n## ");
            // The name comes from .curlrc instead, because /etc is that of the machine which runs the test.
            var start = PageStep
                .Read(sections[2] + sections[3])
                .Where(it => !it.Command.Contains("/etc/", StringComparison.Ordinal));
            foreach (var step in start)
                await site.DoAsync(ShellFor(site, step.Command));
            foreach (var step in PageStep.Read(page[page.IndexOf(ManualTests.LastStep, StringComparison.Ordinal)..]))
                await FollowAsync(site, step);

            var database = (await site.CruxAsync("ps", "shop-db")).Split("node")[1][..1];
            await site.DoAsync("off", database);
            await FollowAsync(site, new("node1", "curl -m 5 -H 'Host: shop.internal' 10.77.0.100", ["Hello, Ann"]));
        });

    private static async Task PrepareAsync(GuestSite site)
    {
        await GuestRegistry.StartAsync(site, [("library/postgres:17", folder => TutorialImages.Postgres(folder))]);
        TutorialImages.Python(Path.Combine(site.Folder, "python"));
        var programs = Directory.CreateDirectory(Path.Combine(site.Folder, "bin")).FullName;
        File.CreateSymbolicLink($"{programs}/podman", $"{Programs.Root}/tests/Crux.System.Tests/Manual/machine.sh");
        File.CreateSymbolicLink($"{programs}/crux", Programs.CruxCli);
        const string Settings = "no-progress-meter\nresolve = shop.internal:80:10.77.0.1\n";
        await File.WriteAllTextAsync(Path.Combine(site.Folder, "home/.curlrc"), Settings, Cancel);
    }

    private static string[] ShellFor(GuestSite site, string command) =>
        [
            "client",
            "bash",
            "-c",
            $"exec 2>&1; export LAB={site.Folder} PATH={site.Folder}/bin:$PATH; cd; [ ! -d shop ] || cd shop\n{command}",
        ];

    private static async Task FollowAsync(GuestSite site, PageStep step)
    {
        if (!step.MayRepeat)
        {
            Assert.Null(await TypeAsync(step.Command));
            return;
        }
        await Eventually.HoldsAsync(GuestSite.Limit, () => TypeAsync($"sleep 2; {step.Command} || true"), Cancel);

        async Task<string?> TypeAsync(string command)
        {
            var output = await site.DoAsync(ShellFor(site, command));
            return step.MissingIn(output) is { } line ? $"{step.Command} did not print '{line}':\n{output}" : null;
        }
    }
}
