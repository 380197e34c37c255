using System.Runtime.InteropServices;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Manual;

/// <summary>Types the commands of a page into a shell on each machine, and compares what they print with the page.</summary>
internal sealed class Reader(NetLab lab) : IAsyncDisposable
{
    private const string Registry = "10.77.0.1:5000";

    /// <summary>The prompts, in the order of the lab's hosts.</summary>
    public static readonly string[] Machines = ["node1", "node2", "node3", "ci", "laptop", "west"];

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(500);

    private static readonly string Script = Path.Combine(Programs.Root, "tests/Crux.System.Tests/Manual/machine.sh");

    private static readonly string Premises = Path.Combine(Path.GetDirectoryName(Script)!, "premises.sh");

    /// <summary>All that was typed and printed. Copy from it when a message has changed.</summary>
    private static readonly string Transcript = Path.Combine(Programs.Root, "artifacts/test/manual.txt");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async Task PrepareAsync()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Transcript)!);
        await File.WriteAllTextAsync(Transcript, "", Cancel);
        await DemandAsync("node1", "install -d -m 1777 $LAB/backups");
        foreach (var (machine, host) in Machines.Zip(lab.Hosts))
            await DemandAsync(machine, $"'{Script}' prepare {host.SpacePid}");

        TutorialImages.Postgres(lab.Directory.In("postgres"));
        TutorialImages.Python(lab.Directory.In("python"));
        var settings =
            $"version: 0.1\nstorage: {{filesystem: {{rootdirectory: {lab.Directory.In("registry")}}}}}\nhttp: {{addr: '{Registry}'}}\n";
        await File.WriteAllTextAsync(lab.Directory.In("registry.yml"), settings, Cancel);
        lab.Hosts[0].Start("registry", "docker-registry", ["serve", lab.Directory.In("registry.yml")]);
        await PushAsync("postgres", "17");
    }

    /// <summary>Puts the image in the lab's folder <paramref name="name"/> into the registry that answers for Docker Hub.</summary>
    public Task PushAsync(string name, string tag) =>
        DemandAsync(
            "node1",
            $"until skopeo copy -q --dest-tls-verify=false oci:$LAB/{name} docker://{Registry}/{name}:{tag}; do sleep 0.2; done"
        );

    /// <param name="until">The text at which to stop; null for the page's end.</param>
    public async Task FollowAsync(string page, string? until = null)
    {
        var text = await File.ReadAllTextAsync(Path.Combine(Programs.Root, page), Cancel);
        Assert.NotEmpty(PageStep.Read(text));
        string? lastMachine = null;
        foreach (var section in text.Split(until)[0].Split("\n##"))
        {
            var steps = PageStep.Read(section, lastMachine);
            lastMachine = steps.LastOrDefault()?.Machine ?? lastMachine;
            var heading = section.Split('\n')[0].TrimStart('#', ' ');
            if (steps.Count > 0)
                await DemandAsync("node1", $". {Quote(Premises)} {Quote($"{page}: {heading}")}");
            foreach (var step in steps)
                await FollowAsync(page, step);
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            // Instances have network namespaces of their own, so the lab would not end them.
            foreach (var machine in Machines)
                await Start(machine, "[ ! -e /run/bin/poweroff ] || /run/bin/poweroff -f")
                    .WaitForExitAsync(RunningFlock.Limit, CancellationToken.None);
        }
        finally
        {
            await lab.DisposeAsync();
        }
    }

    public async Task<string> DemandAsync(string machine, string command)
    {
        var (code, output) = await RunAsync(machine, command);
        Assert.True(code == 0, $"{machine}$ {command}\n{output}");
        return output;
    }

    private static string Quote(string word) => $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    private async Task FollowAsync(string page, PageStep step)
    {
        var output = "";
        try
        {
            if (step.IsEndless)
                await WatchAsync();
            else if (step.MayRepeat)
                await Eventually.HoldsAsync(RunningFlock.Limit, LookAsync, Cancel);
            else if (await TypeAsync() is { } problem)
                Assert.Fail(problem);
        }
        finally
        {
            await File.AppendAllTextAsync(
                Transcript,
                $"{step.Machine}$ {step.Command}\n{output}",
                CancellationToken.None
            );
        }

        string? Explain(string? problem) =>
            problem is null ? null : $"{page}: {step.Machine}$ {step.Command}\n{problem}:\n{output}";

        string? FindMissing() => step.MissingIn(output) is { } line ? $"It did not print '{line}'" : null;

        async Task<string?> TypeAsync()
        {
            // At a terminal the reader leaves the shell at once.
            var command = step.NeedsTerminal
                ? $"set +o pipefail; while echo exit; do sleep 1; done | script -qec {Quote(step.Command)} /dev/null"
                : step.Command;
            (var code, output) = await RunAsync(step.Machine, command);
            return Explain(code != 0 != step.Fails ? $"Its exit code is {code}" : FindMissing());
        }

        async Task<string?> LookAsync()
        {
            var problem = await TypeAsync();
            if (problem is not null)
                await Task.Delay(LookPeriod, Cancel);
            return problem;
        }

        async Task WatchAsync()
        {
            var shell = Start(step.Machine, $"exec {step.Command}");
            await Eventually.HoldsAsync(
                RunningFlock.Limit,
                () =>
                {
                    output = shell.Out;
                    return Explain(FindMissing());
                },
                Cancel
            );
            Assert.False(shell.HasExited, Explain("It ended by itself"));
            shell.Signal(LabSignal.Terminate);
            await shell.WaitForExitAsync(RunningFlock.Limit, Cancel);
        }
    }

    private async Task<(int Code, string Output)> RunAsync(string machine, string command)
    {
        var shell = Start(machine, command);
        return (await shell.WaitForExitAsync(2 * RunningFlock.Limit, Cancel), shell.Out);
    }

    // Each command has a new shell, which takes over the folder and the exported variables of the last one.
    private LabProcess Start(string machine, string command)
    {
        var host = lab.Hosts[Array.IndexOf(Machines, machine)];
        var folder = Directory.CreateDirectory(lab.Directory.In($"{host.Name}/home")).Parent!.FullName;
        var script = $$"""
            exec 2>&1
            cd; [ ! -e {{folder}}/shell ] || . {{folder}}/shell
            trap '{ export -p; echo "cd $PWD"; } >{{folder}}/shell' EXIT
            set -o pipefail
            for name in apt systemctl scp ssh poweroff; do hash -p /run/bin/$name $name; done
            {{command}}
            """;
        string[] environment =
        [
            // The machine's own poweroff and ssh must never be reached. So the stand-ins come first, and 'hash' fails if one is missing.
            "PATH=/run/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            $"HOME={folder}/home",
            $"LAB={lab.Directory.FullName}",
            $"REGISTRY={Registry}",
            $"REPOSITORY={Programs.Root}",
            $"REAL_FULCRUM={Programs.Fulcrum}",
            $"LIBRARY_SERVICE={Programs.Load}",
            $"REAL_CRUX={Programs.CruxCli}",
            $"REAL_DOTNET={Path.GetFullPath("../../..", RuntimeEnvironment.GetRuntimeDirectory())}",
            "DOTNET_ROOT=/run/dotnet",
            "DOTNET_hostBuilder__reloadConfigOnChange=false",
        ];
        return host.Start("shell", "env", ["-i", .. environment, "bash", "-c", script]);
    }
}
