using System.Diagnostics;
using System.Net.Sockets;
using Crux.Operations;

namespace Crux.Cli.Tests;

public sealed class CompletionTests
{
    [Theory]
    [InlineData("crux sta", "status")]
    [InlineData("crux l", "leader lists log logs lookup")]
    [InlineData("crux log ", "list set")]
    [InlineData("crux secret n", "new")]
    [InlineData("crux completion b", "bash")]
    [InlineData("crux lookup --w", "--why")]
    [InlineData("crux members --js", "--json")]
    public async Task Bash_completes_commands_and_options(string typed, string offered) => Assert.Equal(offered, await CompleteAsync(typed));

    [Fact]
    public async Task Bash_completes_what_is_registered_now()
    {
        await using var node = await StaticNode.StartAsync();
        Assert.Equal("galumph2 galumph2_10 galumph2_3", await CompleteAsync("crux --timeout 20s lookup gal", node.Socket));
    }

    [Theory]
    [InlineData("node drain node", "node1 node2 node3")]
    [InlineData("ps --node node2", "node2")]
    public async Task Bash_completes_nodes(string typed, string offered)
    {
        await using var node = await StaticNode.StartAsync(it => it.View.Start(view => view with
        {
            Members = [StaticNode.Member(1, "r1"), StaticNode.Member(2, "r1"), StaticNode.Member(3, "r1"), StaticNode.Member(4, "r1") with { Name = "node$(id)" }],
        }));
        Assert.Equal(offered, await CompleteAsync($"crux --timeout 20s {typed}", node.Socket));
    }

    [Theory]
    [InlineData("logs s", "s0 s1")]
    [InlineData("delete sh", "shop")]
    [InlineData("volume move d", "db1.0.data")]
    public async Task Bash_completes_services_lists_and_volumes(string typed, string offered)
    {
        await using var node = new Placement.RecordedProctor(services: 2, instancesEach: 1);
        node.State.Volumes.Add(new Scheduling.VolumeState { Id = "db1.0.data" });
        Assert.Equal(offered, await CompleteAsync($"crux --timeout 20s {typed}", node.Socket));
    }

    [Fact]
    public async Task A_node_that_accepts_and_never_answers_gives_no_names()
    {
        using var folder = new TemporaryFolder();
        using var silent = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        silent.Bind(new UnixDomainSocketEndPoint(folder.At("silent.sock")));
        silent.Listen();
        Assert.Equal("", await CompleteAsync("crux logs s", folder.At("silent.sock")));
    }

    [Fact]
    public async Task Without_a_node_nothing_is_offered_and_nothing_is_said()
    {
        using var folder = new TemporaryFolder();
        Assert.Equal("", await CompleteAsync("crux lookup gal", folder.At("none.sock")));
    }

    [Theory]
    [InlineData("bash", "complete -F _crux crux")]
    [InlineData("zsh", "#compdef crux")]
    [InlineData("fish", "complete -c crux")]
    public async Task Each_shell_has_its_script(string shell, string part)
    {
        var run = await Transcript.OfAsync("completion", shell);
        Assert.Equal(ExitCode.Ok, run.Code);
        Assert.Contains(part, run.Out, StringComparison.Ordinal);
    }

    // As an interactive bash would: the line, the cursor at its end, and the words split at bash's own breaks.
    private static async Task<string> CompleteAsync(string typed, string? socket = null)
    {
        var asked = new ProcessStartInfo("bash");
        foreach (var word in new[] { "--noprofile", "--norc", "-c", Script, "bash", typed })
            asked.ArgumentList.Add(word);
        asked.Environment["PATH"] = $"{Path.GetDirectoryName(ProcessRun.Crux)}:{Environment.GetEnvironmentVariable("PATH")}";
        if (socket is not null)
            asked.Environment[NodeSocket.Variable] = socket;
        var run = await ProcessRun.OfAsync(asked);
        Assert.True(run is { Code: 0, Error: "" }, $"bash said ({run.Code}): {run.Error}");
        return string.Join(' ', run.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal));
    }

    private const string Script = """
        set -u
        source <(crux completion bash)
        complete -p crux | grep -q _crux || { echo "no completion is registered" >&2; exit 1; }
        COMP_LINE=$1
        COMP_POINT=${#1}
        read -r -a COMP_WORDS <<< "$1"
        [[ $1 != *" " ]] || COMP_WORDS+=("")
        COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
        _crux
        printf '%s\n' "${COMPREPLY[@]+"${COMPREPLY[@]}"}"
        """;
}
