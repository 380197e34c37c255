using Crux.Cli.Running;
using Crux.Contracts.Info;
using Crux.Daemon;
using Crux.Documents;
using Crux.Intent.Muster;
using Crux.Node.Security;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Operations.Files;
using Crux.Placement.Muster;
using Crux.Store;
using Crux.System.Tests.Lab;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Cli.Tests.Files;

public sealed class PublishTests : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly SystemsFlock _flock = new([
        .. BuiltInSystems.List.Where(system => system.Name is "info" or "pastiche" or "muster"),
    ]);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _flock.DisposeAsync();

    [Fact]
    public async Task A_published_instance_is_on_three_nodes_and_never_changes()
    {
        await _flock.StartAsync(3);
        var (first, second) = (Script("first"), Script("second"));
        Assert.Contains("seal", (await RunAsync("publish", first, "--as", "web_9")).Error, StringComparison.Ordinal);
        await SealAsync();

        var published = await RunAsync("publish", first, "--as", "web_9", "--json");
        Assert.True(published.Json.GetProperty("created").GetBoolean());
        Assert.Equal(3, published.Json.GetProperty("holders").GetArrayLength());
        var before = (await RunAsync("muster", "--json")).Json.GetProperty("records").GetRawText();

        Assert.StartsWith(
            "web_9 is already published with these bytes.",
            (await RunAsync("publish", first, "--as", "web.9")).Out,
            StringComparison.Ordinal
        );
        var other = await RunAsync("publish", second, "--as", "web_9");
        Assert.Equal(ExitCode.Refused, other.Code);
        Assert.Contains("--as web_10", other.Error, StringComparison.Ordinal);
        Assert.Equal(1, (await RunAsync("files", "ls", "--json")).Json.GetProperty("files").GetArrayLength());
        Assert.Equal(before, (await RunAsync("muster", "--json")).Json.GetProperty("records").GetRawText());

        var remote = await Transcript.OfAsync(
            "publish",
            second,
            "--as",
            "web_10",
            "--host",
            _flock[2].Address.ToString(),
            "--node-id",
            _flock[2].Id.ToString(),
            "--operator-key",
            _flock.KeyPath,
            "--timeout",
            "1m"
        );
        Assert.Equal(ExitCode.Ok, remote.Code);
        Assert.Matches(
            @"mill +web +web_10 +second +- +\S+Z +n1, n2, n3 +-\n *mill +web +web_9 ",
            (await RunAsync("muster", "--api", "web", "--horde", "mill")).Out
        );
        Assert.Equal(ExitCode.No, (await RunAsync("muster", "--instance", "web_1")).Code);
        Assert.Equal(
            ["web_10", "web_9", null],
            [
                (await FindAsync("web"))?.Instance,
                (await FindAsync("web_9"))?.Instance,
                (await FindAsync("we"))?.Instance,
            ]
        );
        Assert.Contains(
            "contains the operator key",
            (
                await RunAsync(
                    "publish",
                    Path.GetDirectoryName(CopyKey())!,
                    "--as",
                    "key_1",
                    "--operator-key",
                    CopyKey()
                )
            ).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_node_takes_one_signed_record_for_each_name_and_the_cli_checks_the_signature_again()
    {
        await _flock.StartAsync(1);
        await SealAsync();
        var desk = new MusterDesk.MusterDeskClient(_flock.Connect(_flock[1]));
        async Task<StatusCode> OfferAsync(byte[] document)
        {
            try
            {
                await desk.PublishAsync(
                    new PublishRequest { Document = ByteString.CopyFrom(document) },
                    cancellationToken: Cancel
                );
                return StatusCode.OK;
            }
            catch (RpcException refusal)
            {
                return refusal.StatusCode;
            }
        }
        var sums = new List<string>();
        foreach (var name in new[] { "a", "b", "c" })
            sums.Add((await RunAsync("files", "put", Script(name))).Out.Trim());
        using var stranger = OperatorKey.Create();

        Assert.Equal(StatusCode.PermissionDenied, await OfferAsync(Sign(stranger, "web_1", sums[0])));
        Assert.Equal(StatusCode.InvalidArgument, await OfferAsync(Sign(_flock.Key, "web_1", sums[0], exec: "../run")));
        Assert.Equal(
            StatusCode.FailedPrecondition,
            await OfferAsync(Sign(_flock.Key, "web_1", "sha256:" + new string('0', 64)))
        );
        var race = await Task.WhenAll(sums.Select(sum => OfferAsync(Sign(_flock.Key, "web_1", sum))));
        Assert.Equal([StatusCode.OK, StatusCode.FailedPrecondition, StatusCode.FailedPrecondition], race.Order());
        Assert.Equal(sums[Array.IndexOf(race, StatusCode.OK)], (await FindAsync("web"))!.Checksum);

        var planted = new InfoWrite("crux/muster/mill/web/web_2", Sign(stranger, "web_2", sums[0]));
        await _flock[1].GetSystem<IGroupInfo>().CommitAsync(new InfoTransaction([], [planted]), Cancel);
        Assert.Contains(
            "belongs to no operator",
            (await Assert.ThrowsAsync<Failure>(() => FindAsync("web"))).Message,
            StringComparison.Ordinal
        );
        Assert.Contains("web_2 can't be used", (await RunAsync("muster")).Out, StringComparison.Ordinal);
        Assert.Equal(StatusCode.OK, await OfferAsync(Sign(_flock.Key, "web_2", sums[0])));
        Assert.Equal("web_2", (await FindAsync("web"))!.Instance);
    }

    [Fact]
    public async Task Another_operator_publishes_and_confirms_the_root_key_once()
    {
        await _flock.StartAsync(1);
        await SealAsync();
        var alice = Path.Join(_flock.Folder, "alice.operator");
        await Transcript.OfAsync("operator", "key", "alice", "--out", _flock.Folder);
        string[] publish = ["publish", Script("a"), "--as", "own_1", "--operator-key", alice];
        Assert.Contains("needs an operator", (await RunAsync(publish)).Error, StringComparison.Ordinal);
        Assert.Equal(
            ExitCode.Ok,
            (await RunAsync("operator", "add", "alice", "--role", "operate", "--key", alice + ".pub")).Code
        );
        await Eventually.HoldsAsync(
            Limit,
            async () => await RunAsync(publish) is { Code: not ExitCode.Ok } failed ? failed.Error : null,
            Cancel
        );
        await RunAsync("publish", Script("b"), "--as", "roots_1");

        Assert.NotNull(await FindAsync("own"));
        Assert.NotNull(await FindAsync("own", alice));
        var doubt = await Assert.ThrowsAsync<Failure>(() => FindAsync("roots", alice));
        Assert.NotNull(await FindAsync("roots", alice, believed: doubt.Message.Split(' ')[^1]));
        Assert.NotNull(await FindAsync("roots", alice));
    }

    private static byte[] Sign(OperatorKey key, string instance, string sum, string exec = "run") =>
        SignedDocument.Sign(
            key.Signer,
            MusterRules.Kind,
            SystemsFlock.FlockId,
            new MusterRecord
            {
                Horde = "mill",
                Api = "web",
                Instance = instance,
                Checksum = sum,
                Exec = exec,
            }.ToByteArray()
        );

    private async Task SealAsync()
    {
        await _flock.SealAsync();
        await Task.WhenAll(_flock.Nodes.Select(node => node.GetSystem<IGroupInfo>().WhenCreatedAsync(Cancel)))
            .WaitAsync(Limit, Cancel);
    }

    private string Script(string name)
    {
        var path = Path.Join(_flock.Folder, name);
        File.WriteAllText(path, $"#!/bin/sh\necho {name}\n");
        return path;
    }

    private string CopyKey()
    {
        var path = Path.Join(Directory.CreateDirectory(Path.Join(_flock.Folder, "project")).FullName, "mill.operator");
        File.Copy(_flock.KeyPath, path, overwrite: true);
        return path;
    }

    private Task<Transcript> RunAsync(params string[] words) =>
        Transcript.OfAsync(
            [.. words, "--socket", _flock[1].SocketPath, "--timeout", "1m"],
            new Dictionary<string, string> { [GlobalOptions.OperatorKeyVariable] = _flock.KeyPath }
        );

    private async Task<MusterRecord?> FindAsync(string name, string? keyPath = null, string believed = "")
    {
        using var node = await NodeConnection.OpenAsync(_flock[1].SocketPath, Limit, Cancel);
        node.Believed = [believed];
        return await MusterLookup.FindAsync(node, keyPath ?? _flock.KeyPath, name, Cancel);
    }
}
