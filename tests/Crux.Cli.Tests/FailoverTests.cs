using System.Net.Sockets;
using System.Text.Json.Nodes;
using Crux.Cli.Tests.Api;
using Crux.Node.Tests.Systems;
using Crux.Operations;

namespace Crux.Cli.Tests;

/// <summary>Three nodes in this process. The context names the first.</summary>
public sealed class FailoverTests : IAsyncLifetime
{
    private readonly SystemsFlock _flock = new();
    private NetAddress _first;

    private string MembersPath => Path.Combine(_flock.Folder, ".config/crux/members/prod.json");

    private string Way => $"--host {_first} --node-id {_flock[1].Id} --operator-key {_flock.KeyPath}";

    public async ValueTask InitializeAsync()
    {
        await _flock.StartAsync(3);
        _first = _flock[1].View.Current.Find(_flock[1].Id)!.Address;
    }

    public ValueTask DisposeAsync() => _flock.DisposeAsync();

    [Fact]
    public async Task A_context_and_a_server_turn_to_a_trusted_member_when_their_node_refuses_or_is_silent()
    {
        await RunAsync($"context add prod {Way}");
        await RunAsync("context use prod");
        var firstId = $"{_flock[1].Id}";
        Assert.Equal(firstId, await AskedAsync());
        await using var api = await ApiRun.StartAsync(Way);
        await api.AskAsync("GET views/members");

        await _flock.CrashAsync(1);
        Assert.Contains($"{_first} does not answer. Asking n", (await RunAsync("members")).Error);
        await api.AskAsync("GET nodes");
        await api.AskAsync("GET views/members");

        // These mean the node that they name.
        Assert.Equal(ExitCode.Unreachable, (await RunAsync("node set zone=b")).Code);
        Assert.Equal(ExitCode.Unreachable, (await RunAsync($"members --context prod --host {_first}")).Code);

        using (var silent = new TcpListener(_first.ToEndPoint()))
        {
            silent.Start();
            Assert.NotEqual(firstId, await AskedAsync());
        }

        await DistrustAsync();
    }

    private async Task DistrustAsync()
    {
        Assert.Empty(KnownNodes.Forget(_flock.KeyPath, [_flock[2].Id]));
        var stored = JsonNode.Parse(await File.ReadAllTextAsync(MembersPath, TestContext.Current.CancellationToken))!;
        var members = stored["members"]!.AsArray().ToDictionary(member => (string)member!["id"]!);

        // One is no longer trusted, and the other is looked for where the first one answers.
        members[$"{_flock[3].Id}"]!["address"] = (string?)members[$"{_flock[2].Id}"]!["address"];
        await File.WriteAllTextAsync(MembersPath, stored.ToJsonString(), TestContext.Current.CancellationToken);
        Assert.Contains("No remembered member", (await RunAsync("members")).Error);

        await File.WriteAllTextAsync(MembersPath, "[", TestContext.Current.CancellationToken);
        Assert.StartsWith("crux: Nobody listens", (await RunAsync("members")).Error);
        await RunAsync("context remove prod");
        Assert.False(File.Exists(MembersPath));
    }

    private async Task<string?> AskedAsync()
    {
        var members = (await RunAsync("members --json")).Json.GetProperty("members").EnumerateArray();
        return members.Single(member => member.GetProperty("self").GetBoolean()).GetProperty("id").GetString();
    }

    private Task<Transcript> RunAsync(string line) =>
        Transcript.OfAsync(
            $"{line} --timeout 60s".Split(' '),
            new Dictionary<string, string> { ["HOME"] = _flock.Folder }
        );
}
