using Crux.System.Tests.Running;

namespace Crux.System.Tests.Sameness;

/// <summary>Starts a project of the folder <c>Projects</c> under both engines, restarts a service, and then kills it.</summary>
/// <remarks>
/// A project's <c>prepare.sh</c> makes what git would not keep. After each step its <c>visit.sh</c> runs in the service,
/// stores the step's name, and prints what is stored.
/// </remarks>
internal sealed class ProgramStory(Engine engine, string service)
{
    private readonly string _inside = $"{Engine.For(engine.Exec, service)} /bin/sh -ec";

    /// <param name="images">Each writes the layout of the image of that name into a folder.</param>
    /// <returns>For each engine the last visit's output, and then the name and the uid of pid 1.</returns>
    public static async Task<(string Docker, string Crux)> RunAsync(
        string project,
        string service,
        params (string Name, Action<string> Build)[] images
    )
    {
        await using var engines = await TwoEngines.StartAsync(project);
        foreach (var (name, build) in images)
        {
            build(engines.Lab.In(name));
            await LabRegistry.PushAsync(engines.Shell, name, $"{name}:1");
        }
        return await engines.WithBothAsync(engine => new ProgramStory(engine, service).PlayAsync(project));
    }

    private async Task<string> PlayAsync(string project)
    {
        await engine.RunAsync(
            $"""
            cp -R {ProbeImages.Sources}/Projects/{project}/. .
            echo 'name: {project}' >>compose.yaml
            sh -e prepare.sh
            {engine.Up}
            """
        );
        await VisitAsync("started");

        var first = await StartTimeAsync();
        await engine.RunAsync(Engine.For(engine.Restart, service));
        await VisitAsync("restarted");
        var second = await StartTimeAsync();
        Assert.NotEqual(first, second);

        await KillAsync();
        var report = await VisitAsync("killed");
        Assert.NotEqual(second, await StartTimeAsync());
        return report
            + await engine.RunAsync($"{_inside} 'echo $(cat /proc/1/comm) $(grep ^Uid /proc/1/status | cut -f2)'");
    }

    private Task<string> VisitAsync(string step) => engine.UntilAsync($"{_inside} \"$(cat visit.sh)\" visit {step}");

    private Task<string> StartTimeAsync() => engine.RunAsync($"{_inside} 'cut -d \" \" -f 22 /proc/1/stat'");

    // Nothing in a container can kill its pid 1, so the machine does. The kernel then kills the others.
    private Task<string> KillAsync() =>
        engine.RunAsync(
            $$"""
            space=$({{_inside}} 'readlink /proc/self/ns/pid' | tr -dc 0-9)
            [ "pid:[$space]" != "$(readlink /proc/self/ns/pid)" ]
            for pid in $(ps -e -o pid=,pidns= | awk -v space="$space" '$2 == space { print $1 }'); do
              if grep -qs '^NSpid:.*[[:space:]]1$' /proc/$pid/status; then kill -KILL $pid; exit; fi
            done
            exit 1
            """
        );
}
