using System.Globalization;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Picket.Hosting;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.PicketLab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>Starting, restarting and stopping processes.</summary>
public sealed class ProcessTests
{
    [Fact]
    public async Task A_program_is_started_registered_and_stopped()
    {
        await using var lab = await StartAsync();
        Assert.Empty(await lab.ListAsync());
        await lab.Picket.StopAsync("unknown", Cancel);
        Assert.Equal("", await lab.LogAsync("unknown", follow: true));
        Assert.False(Directory.Exists(lab.LauncherFolder), "A node without instances has no launcher.");

        var first = await lab.RunAsync(Sleeper("a").WithPort());
        await lab.RunAsync(Sleeper("b").With(spec => spec.Instance = "portless1_0"));
        Assert.Equal("/bin/sleep\0600\0", await File.ReadAllTextAsync($"/proc/{first.Pid}/cmdline", Cancel));
        Assert.Equal(first.Pid, (await lab.RunAsync(Sleeper("a"))).Pid);
        await UntilAsync(async () => (await lab.EntriesAsync()).Count == 2, "two entries");
        Assert.Equal(
            first.Ports["http"],
            (await lab.EntriesAsync()).Single(entry => entry.Instance.Api == "job1").Address.Port
        );
        using var channel = lab.Flock.Connect(lab.Flock[1]);
        var operators = new Protos.Operator.OperatorClient(channel);
        await UntilAsync(
            async () =>
                (await operators.ListServicesAsync(new(), cancellationToken: Cancel))
                    .ToString()
                    .Contains("portless1_0", StringComparison.Ordinal),
            "the registry to list it"
        );

        await lab.Picket.StopAsync("a", Cancel);
        Assert.Equal("killed by signal 15 (SIGTERM)", (await lab.WhenAsync("a", InstancePhase.Stopped)).LastExit);
        Assert.False(IsAlive(first.Pid));
        await UntilAsync(async () => (await lab.EntriesAsync()).Count == 1, "one entry");
    }

    [Fact]
    public async Task Restart_policies_decide_and_the_exit_reason_and_output_outlive_the_instance()
    {
        await using var lab = await StartAsync();
        var crashing = await lab.RunAsync(
            Script("crash", "echo port $CRUX_PORT_HTTP; echo broken >/dev/stderr; exit 3").WithPort(),
            InstancePhase.Backoff
        );
        var followed = lab.LogAsync("crash", follow: true);
        Assert.Equal(
            "exit code 0",
            (
                await lab.RunAsync(
                    Script("done", "true").With(spec => spec.Restart = RestartPolicy.OnFailure),
                    InstancePhase.Exited
                )
            ).LastExit
        );
        Assert.Equal(
            "killed by signal 11 (SIGSEGV)",
            (await lab.RunAsync(Once("failed", "kill -SEGV $$"), InstancePhase.Failed)).LastExit
        );
        await lab.WhenAsync("crash", status => status is { Restarts: >= 2, Phase: InstancePhase.Backoff });

        await lab.Picket.StopAsync("crash", Cancel);
        var stopped = await lab.WhenAsync("crash", InstancePhase.Stopped);
        var output = $"port {crashing.Ports["http"]}\nbroken\n";
        Assert.Equal("exit code 3", crashing.LastExit);
        Assert.StartsWith(output + output + output, stopped.LastOutput, StringComparison.Ordinal);
        Assert.Equal(stopped.LastOutput, await followed);
        Assert.Equal("broken\n", await lab.LogAsync("crash", 1));
    }

    [Fact]
    public async Task A_stop_kills_a_process_that_ignores_sigterm_and_its_children()
    {
        await using var lab = await StartAsync();
        var status = await lab.RunAsync(
            Script("deaf", "trap '' TERM; sleep 600 & echo $!; wait").With(spec => spec.StopWithinMs = 200),
            InstancePhase.Starting
        );
        await UntilAsync(async () => (await lab.LogAsync("deaf")).EndsWith('\n'), "the child's pid");
        await lab.Picket.StopAsync("deaf", Cancel);
        Assert.Equal("killed by signal 9 (SIGKILL)", (await lab.WhenAsync("deaf", InstancePhase.Stopped)).LastExit);
        Assert.False(
            IsAlive(status.Pid) || IsAlive(int.Parse(await lab.LogAsync("deaf"), CultureInfo.InvariantCulture))
        );
    }

    [Fact]
    public async Task Arguments_and_variables_arrive_unchanged_and_nothing_is_inherited()
    {
        await using var lab = await StartAsync();
        const string Text = "a  b; $(id) `id` ${HOME} \"q\" 'q' \\n \n * ü #";
        var echo = await lab.RunAsync(
            Exec("echo", "/usr/bin/printf", "[%s]", Text, "", "-i", "A=b", "{{node.name}}/{{instance.index}}")
                .With(spec => spec.Restart = RestartPolicy.Never),
            InstancePhase.Exited
        );
        Assert.Equal($"[{Text}][][-i][A=b][n1/0]", echo.LastOutput);

        var status = await lab.RunAsync(
            Sleeper("env")
                .WithPort()
                .WithVariable("TEXT", Text)
                .WithVariable("EMPTY", "")
                .WithVariable("AT", "{{dir}}:{{port.http}}")
        );
        var variables = (await File.ReadAllTextAsync($"/proc/{status.Pid}/environ", Cancel))
            .Split('\0', StringSplitOptions.RemoveEmptyEntries)
            .Select(it => it.Split('=', 2))
            .ToDictionary(it => it[0], it => it[1]);
        Assert.Equal(
            (Text, "", $"{lab.FolderOf("env")}/work:{status.Ports["http"]}"),
            (variables["TEXT"], variables["EMPTY"], variables["AT"])
        );
        Assert.Equal(
            ["AT", "DOTNET_ROOT", "EMPTY", "HOME", "LANG", "PATH", "TEXT", "TMPDIR", "USER"],
            variables
                .Keys.Where(name => !name.StartsWith("CRUX_", StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task What_can_not_run_is_refused_with_a_reason_and_leaves_no_record()
    {
        await using var lab = await StartAsync();
        var taken = (await lab.RunAsync(Sleeper("first").WithPort(), InstancePhase.Starting)).Ports["http"];
        var archive = lab.Pack(("plain", "echo no interpreter line"u8.ToArray()));
        foreach (
            var (spec, reason) in new[]
            {
                (Exec("x", "/no/such/program"), "No such program"),
                (Exec("x", "/etc/passwd"), "not executable"),
                (Exec("x", "sleep"), "not an absolute path"),
                (Exec("x", "plain").With(it => it.Artifact = ChecksumOf(archive)), "starts with '#!'"),
                (Exec("x", "../../lock").With(it => it.Artifact = ChecksumOf(archive)), "outside the artifact"),
                (Sleeper("x").WithPort(taken), $"Port {taken} is in use"),
                (Sleeper(".."), "instance id"),
                (Sleeper("x").WithVariable("A=${V0} B", ""), "environment variable"),
                (Sleeper("x").WithVariable("A", "{{port.none}}"), "${port.none} is not known"),
                (Sleeper("x").WithVariable("A", "\0"), "NUL"),
                (Sleeper("x").WithVariable("A", new string('a', SpecRules.MaxSpecBytes)), "KiB"),
            }
        )
        {
            var refused = await Assert.ThrowsAsync<InstanceRefusedException>(() =>
                lab.Picket.StartAsync(spec, archive is null ? [] : [archive], Cancel)
            );
            Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
        }
        Assert.Equal("first", Assert.Single(await lab.ListAsync()).Id);
        Assert.False(Directory.Exists(lab.FolderOf("x")));
    }

    [Fact]
    public async Task Nodes_on_one_machine_get_different_ports_outside_the_ephemeral_range()
    {
        await using var lab = await StartAsync();
        await lab.Flock.StartNodeAsync(2);
        await Task.WhenAll(
            Enumerable
                .Range(0, 30)
                .Select(i => lab.PicketOf(1 + (i % 2)).StartAsync(Sleeper($"s{i / 2}").WithPort(), [], Cancel))
        );
        var (first, second) = (await lab.ListAsync(1), await lab.ListAsync(2));
        var ports = first.Concat(second).Select(status => status.Ports["http"]).ToHashSet();
        var ephemeral = (await File.ReadAllTextAsync("/proc/sys/net/ipv4/ip_local_port_range", Cancel))
            .Split('\t')
            .Select(it => int.Parse(it, CultureInfo.InvariantCulture))
            .ToList();
        Assert.Equal(30, ports.Count);
        Assert.All(ports, port =>
            Assert.True(port >= PortPool.FirstPort && (port < ephemeral[0] || port > ephemeral[1]), $"port {port}")
        );

        await lab.Flock.CrashAsync(1);
        PicketSystem.KillAll(lab.Context.Options.StateDirectory);
        Assert.DoesNotContain(first, status => IsAlive(status.Pid));
        Assert.All(second, status => Assert.True(IsAlive(status.Pid)));
    }

    [Fact]
    public async Task The_log_cap_holds_however_fast_the_instance_writes()
    {
        await using var lab = await StartAsync();
        await lab.RunAsync(Once("loud", "yes 123456789 | head -n 2000000; echo last"), InstancePhase.Exited);
        Assert.InRange(
            new DirectoryInfo(lab.FolderOf("loud")).GetFiles("log.*").Sum(file => file.Length),
            OutputLog.SegmentBytes,
            2 * OutputLog.SegmentBytes
        );
        Assert.Equal("123456789\nlast\n", await lab.LogAsync("loud", 2));
        Assert.Equal(
            20_000_005 - (3 * OutputLog.SegmentBytes) + OutputMarks.Removed.Length,
            (await lab.LogAsync("loud")).Length
        );
    }

    [Fact]
    public async Task Only_the_newest_stopped_instances_are_remembered_and_those_whose_output_is_not_archived()
    {
        await using var lab = await StartAsync();
        foreach (var id in new[] { "archived", "unarchived" })
        {
            await lab.RunAsync(Once(id, "echo last words"), InstancePhase.Exited);
            await lab.StopAsync(id);
        }
        await lab.Picket.NoteArchivedAsync("archived", "last words\n".Length, Cancel);
        for (var i = 0; i < InstanceTable.MaxStopped + 2; i++)
        {
            await lab.Picket.StartAsync(Sleeper($"s{i}").With(spec => spec.Exclusive = true), [], Cancel);
            await lab.Picket.StopAsync($"s{i}", Cancel);
            await lab.WhenAsync($"s{i}", InstancePhase.Stopped);
        }
        await UntilAsync(
            async () =>
                (await lab.ListAsync()).Count == InstanceTable.MaxStopped + 1 && !Directory.Exists(lab.FolderOf("s0")),
            "the oldest to be removed"
        );
        Assert.Equal("last words\n", await lab.LogAsync("unarchived"));
    }
}
