using System.Diagnostics;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Manual;

/// <summary>
/// Follows the tutorial's steps for one machine on the emulated Debian of tests/machine, which starts this test.
/// The package, apt, systemd and podman are real. The images are those of <see cref="TutorialImages"/>.
/// </summary>
[Trait("Length", "Long"), Trait("Needs", "Machine")]
public sealed class PackagedTutorialTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_application_is_deployed_updated_and_saved_from_a_mistake()
    {
        var folder = Environment.GetEnvironmentVariable("CRUX_TEST_IMAGES");
        Assert.SkipWhen(folder is null, "Run 'tests/machine/run tutorial'.");
        TutorialImages.Postgres($"{folder}/postgres");
        TutorialImages.Python($"{folder}/python");
        await DemandAsync("publish_image postgres:17 && publish_image python:3.13-slim");

        var page = await File.ReadAllTextAsync(Path.Combine(Programs.Root, ManualTests.Tutorial), Cancel);
        var sections = page.Split("\n## ");
        foreach (var step in PageStep.Read(string.Concat([.. sections[1..4], .. sections[5..7]])))
        {
            if (step.MayRepeat)
                await Eventually.HoldsAsync(Limit, () => TypeAsync(step), Cancel);
            else
                Assert.Null(await TypeAsync(step));
        }
    }

    private static async Task<string?> TypeAsync(PageStep step)
    {
        var (code, output) = await RunAsync("type_in_machine \"$1\"", step.Command);
        Console.WriteLine($"$ {step.Command}\n{output}");
        if (code != 0 != step.Fails)
            return $"{step.Command} ended with {code}:\n{output}";
        return step.MissingIn(output) is { } line ? $"{step.Command} did not print '{line}':\n{output}" : null;
    }

    private static async Task DemandAsync(string script)
    {
        var (code, output) = await RunAsync(script);
        Assert.True(code == 0, output);
    }

    // tests/machine/tutorial.sh exports the functions.
    private static async Task<(int Code, string Output)> RunAsync(string script, string argument = "")
    {
        var run = await Process.RunAndCaptureTextAsync(
            "bash",
            ["-c", $"exec 2>&1; {script}", "bash", argument],
            Cancel
        );
        return (run.ExitStatus.ExitCode, run.StandardOutput);
    }
}
