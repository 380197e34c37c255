using System.Text.Json;

namespace Crux.Daemon.Tour;

/// <summary>The acts in which an operator has the flock run programs: the Galumph sample, and a shell script.</summary>
/// <param name="samples">A folder with one published build of Galumph for each instance name, or <see cref="UpOptions.PackagedSamples"/>.</param>
internal sealed class OperatorActs(string samples, CruxRunner crux, TourFlock flock, Story story)
{
    private const string Clock = "#!/bin/sh\nwhile :; do echo \"$1 says it is $(date +%T)\"; sleep 1; done\n";
    private const string Broken = "#!/bin/sh\necho 'galumph: the setting DATABASE is missing' >&2\nexit 1\n";

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(500);

    private int Count => Math.Min(3, flock.Nodes.Count);

    public async Task SealAsync(CancellationToken cancel)
    {
        string[] terms = flock.Nodes.Count == 1 ? ["--solo"] : ["--expect", $"{flock.Nodes.Count}"];
        story.Say($"$ crux flock seal {string.Join(' ', terms)}");
        await crux.RunAsync(cancel, ["flock", "seal", .. terms]);
        await flock.WhenStoreExistsAsync(cancel);
        story.Held("The flock is sealed, and has created its replicated store");
    }

    public async Task PublishAsync(string instance, CancellationToken cancel)
    {
        if (samples == UpOptions.PackagedSamples)
        {
            File.Copy(samples, Path.Combine(flock.Directory, Path.GetFileName(samples)), overwrite: true);
            await crux.ShowAsync(
                cancel,
                "publish",
                $"./{Path.GetFileName(samples)}",
                "--as",
                instance,
                "--function",
                $"GalumphPlugin.Versions.Run{instance[^1]}Async"
            );
            return;
        }
        Directory.CreateSymbolicLink(
            Path.Combine(flock.Directory, instance),
            Path.GetFullPath(Path.Combine(samples, instance))
        );
        await crux.ShowAsync(cancel, "publish", $"./{instance}/", "--as", instance);
    }

    public async Task ApplyAsync(CancellationToken cancel)
    {
        // Some work goes to the leader, so that its loss has something to move.
        var list = $$"""
            run galumph2 x{{Count}} apart node prefer name == "{{flock.Leader!.Name}}"
            run clock1 x{{Count}} near galumph2 {
              args "${node.name}"
              memory 64MiB
            }

            """;
        await File.WriteAllTextAsync(Path.Combine(flock.Directory, "clock.sh"), Clock, cancel);
        await File.WriteAllTextAsync(Path.Combine(flock.Directory, "shop.khan"), list, cancel);
        story.Say("A shell script that knows nothing of Crux runs the same way");
        await crux.ShowAsync(cancel, "publish", "./clock.sh", "--as", "clock1_1");
        story.Say("$ cat shop.khan");
        story.Quote(list);
        await crux.ShowAsync(cancel, "apply", "shop.khan", "--wait");
        await crux.ShowAsync(cancel, "logs", "clock1", "--tail", "1");
    }

    public async Task UpdateAsync(string instance, CancellationToken cancel)
    {
        await PublishAsync(instance, cancel);
        await crux.ShowAsync(cancel, "update", "galumph2", "--wait");
    }

    public async Task RevertAsync(CancellationToken cancel)
    {
        await File.WriteAllTextAsync(Path.Combine(flock.Directory, "broken.sh"), Broken, cancel);
        await crux.ShowAsync(cancel, "publish", "./broken.sh", "--as", "galumph2_5");
        await crux.ShowFailureAsync(cancel, "update", "galumph2", "--wait");
        if (
            !(await crux.RunAsync(cancel, "update", "status", "galumph2", "--json")).Contains(
                "\"state\":\"reverted\"",
                StringComparison.Ordinal
            )
        )
            throw new TourBrokeException("The broken build was not reverted.");
        story.Held("The flock reverted the update by itself, and the command exited with 1");
    }

    /// <summary>Whether the living nodes serve all that the list asks of them.</summary>
    public async Task<bool> HasRecoveredAsync(CancellationToken cancel)
    {
        await Task.Delay(LookPeriod, cancel);
        using var answer = JsonDocument.Parse(await crux.RunAsync(cancel, "ps", "--json"));
        var serving = answer
            .RootElement.GetProperty("instances")
            .EnumerateArray()
            .Count(instance => instance.GetProperty("state").ValueEquals("serving"));
        return answer.RootElement.GetProperty("complete").GetBoolean()
            && serving == Count + Math.Min(Count, flock.Up.Count());
    }

    public Task ShowInstancesAsync(CancellationToken cancel) => crux.ShowAsync(cancel, "ps");
}
