using System.Text;
using Crux.Cli.Contexts;
using Crux.Cli.Running;
using Crux.Cli.Startup;
using Crux.Cli.Text;
using Crux.Operations;

namespace Crux.Cli.Tests;

public sealed class ContextTests : IDisposable
{
    private readonly TemporaryFolder _home = new();

    private string Stored => _home.At(".config/crux/contexts.json");

    public void Dispose() => _home.Dispose();

    [Fact]
    public async Task Contexts_are_added_chosen_shown_and_removed_and_hold_no_key()
    {
        await using var node = await StaticNode.StartAsync();
        var key = node.WriteKey();
        await RunAsync(
            $"context add prod --host 127.0.0.1:1 --operator-key {Path.GetRelativePath(".", key)} --horde shop"
        );
        await RunAsync($"context add lab --socket {node.Socket}");
        Assert.Equal(ExitCode.No, (await RunAsync("context show")).Code);
        Assert.Contains("--replace", (await RunAsync("context add lab --socket other")).Error);
        Assert.Contains("Did you mean 'prod'?", (await RunAsync("context use prdo")).Error);

        await RunAsync("context use prod");

        Assert.Matches(
            $@"lab +{node.Socket} +- +-\nprod \* +127.0.0.1:1 +shop +{key}\n",
            (await RunAsync("context list")).Out
        );
        Assert.Equal(
            key,
            (await RunAsync("context show --json")).Json.GetProperty("context").GetProperty("operatorKey").GetString()
        );
        Assert.DoesNotContain(File.ReadAllLines(key)[1], File.ReadAllText(Stored));
        Assert.Contains("No context is current.", (await RunAsync("context remove prod")).Out);
        Assert.Equal(1, (await RunAsync("context list --json")).Json.GetProperty("contexts").GetArrayLength());
    }

    [Theory]
    [InlineData("context add prod --host nowhere --operator-key k", "is no address")]
    [InlineData("context add prod --host 127.0.0.1", "needs authentication")]
    [InlineData("context add prod --operator-key missing.operator", "There is no operator key")]
    [InlineData("context add a/b", "can't be the name")]
    [InlineData("context use", "either a name")]
    [InlineData("status --context prod", "There is no context 'prod'")]
    public async Task Bad_input_is_refused_and_stores_nothing(string line, string expected)
    {
        Assert.Contains(expected, (await RunAsync(line)).Error);
        Assert.False(File.Exists(Stored));
    }

    // No socket exists, so the error names the one that was chosen.
    [Theory]
    [InlineData("", "", "current")]
    [InlineData("", "CRUX__SOCKET", "variable")]
    [InlineData(" --context named", "CRUX__SOCKET", "named")]
    [InlineData(" --context named", "CRUX__HOST", "named")]
    [InlineData(" --socket HOME/flag.sock", "", "flag")]
    [InlineData(" --context named --socket HOME/flag.sock", "CRUX__SOCKET", "flag")]
    public async Task Options_beat_a_named_context_which_beats_variables_which_beat_the_current_context(
        string options,
        string variable,
        string winner
    )
    {
        await RunAsync($"context add current --socket {_home.At("current.sock")}");
        await RunAsync($"context add named --socket {_home.At("named.sock")}");
        await RunAsync("context use current");

        var run = await RunAsync(
            $"members{options.Replace("HOME", _home.Path)}",
            (variable, _home.At("variable.sock"))
        );

        Assert.Contains($"{winner}.sock", run.Error);
    }

    [Fact]
    public async Task A_key_in_the_environment_sets_the_whole_current_context_aside_and_the_commands_say_so()
    {
        var key = (GlobalOptions.OperatorKeyVariable, "other.operator");
        await RunAsync($"context add lab --socket {_home.At("lab.sock")}");

        Assert.Contains("CRUX__OPERATOR_KEY is set", (await RunAsync("context use lab", key)).Out);
        Assert.Contains("CRUX__OPERATOR_KEY is set", (await RunAsync("context show", key)).Error);
        var terminal = TerminalWith(key);
        var options = new GlobalOptions(terminal);
        Assert.False(options.ChooseContext(CruxCommand.Build(terminal, options).Parse("flock seal --solo")));
    }

    [Fact]
    public async Task A_change_names_the_flock_and_is_signed_with_the_key_of_the_context_and_a_question_is_quiet()
    {
        await using var node = await StaticNode.StartAsync();
        await RunAsync($"context add lab --socket {node.Socket} --operator-key {node.WriteKey()}");
        await RunAsync("context use lab");

        var change = await RunAsync(
            $"operator add ann --role view --key {await MakePublicKeyAsync()} --json --timeout 60s"
        );
        var question = await RunAsync("members --timeout 60s");

        Assert.Equal("ann", change.Json.GetProperty("name").GetString());
        Assert.Matches($@"^Context lab: flock \w+/\w+ at {node.Socket}\n$", change.Error);
        Assert.Equal((ExitCode.Ok, ""), (question.Code, question.Error));
    }

    [Fact]
    public async Task Commands_at_the_same_time_lose_no_context()
    {
        await Task.WhenAll(
            Enumerable.Range(0, 8).Select(number => Task.Run(() => RunAsync($"context add c{number} --socket s")))
        );
        Assert.Equal(8, new ContextStore(TerminalWith()).Read().Contexts.Count);
    }

    [Theory]
    [InlineData("""{"version":2,"flocks":[]}""", "Upgrade crux")]
    [InlineData("""{"version":1,"contexts":[{"name":"a","socket":"/s","hord":"x"}]}""", "unknown key")]
    [InlineData("""{"version":1,"contexts":[{"name":"a"}]}""", "either a")]
    [InlineData("""{"version":1,"contexts":[null]}""", "either a")]
    [InlineData("[", "Correct it")]
    public async Task A_file_that_is_damaged_or_newer_is_named_and_not_overwritten(string text, string expected)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Stored)!);
        File.WriteAllText(Stored, text);

        Assert.Contains(expected, (await RunAsync("context add b --socket s")).Error);
        Assert.Contains(expected, (await RunAsync("members")).Error);
        Assert.Equal(ExitCode.Ok, (await RunAsync("members --help")).Code);
        Assert.Equal(text, File.ReadAllText(Stored));
    }

    [Fact]
    public async Task A_file_that_an_editor_has_saved_reads_like_a_clean_one()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Stored)!);
        File.WriteAllText(
            Stored,
            "{\"version\": 1, // mine\r\n\"Contexts\": [{\"name\": \"a\", \"Socket\": \"/s\"},],\r\n}",
            new UTF8Encoding(true)
        );
        Assert.Contains("/s", (await RunAsync("context show a")).Out);
    }

    private async Task<string> MakePublicKeyAsync()
    {
        await Transcript.OfAsync("operator", "key", "ann", "--out", _home.Path);
        return _home.At("ann.operator.pub");
    }

    private Dictionary<string, string> EnvironmentWith((string Name, string Value)[] variables) =>
        variables.Append((Name: "HOME", Value: _home.Path)).ToDictionary(it => it.Name, it => it.Value);

    private Terminal TerminalWith(params (string, string)[] variables) =>
        new()
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            Variable = EnvironmentWith(variables).GetValueOrDefault,
        };

    private Task<Transcript> RunAsync(string line, params (string, string)[] variables) =>
        Transcript.OfAsync(line.Split(' '), EnvironmentWith(variables));
}
