using System.Security.Cryptography;
using Crux.Protos;
using Crux.System.Tests.Lab;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.System.Tests.Hordes;

public sealed class FederationTests
{
    private const string Remote = "crux://east/galumph2";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task Two_flocks_call_under_both_sides_rules_fail_over_heal_and_part()
    {
        await using var flocks = await PeeredFlocks.CreateAsync(3, Cancel);
        await flocks.StartAsync();
        var (west, leader) = (flocks.West, await flocks.Lab.LeaderAsync(flocks.East[0], Cancel));
        var east = flocks.East.Last(node => node != leader);
        var (remote, local) = (
            new LoadServer(east, "galumph2_1", settings: PeeredFlocks.In()),
            new LoadServer(west, "galumph2_2", settings: PeeredFlocks.In())
        );
        Assert.Contains(
            "works only once",
            await flocks.CruxAsync(west, "horde peer accept again west.invitation --horde shop", 5)
        );

        await flocks.CruxAsync(west, "horde peer set east --failover galumph2 --horde shop");
        var caller = new LoadCaller(west, "galumph2", loops: 1, pauseMs: 50, settings: PeeredFlocks.In());
        await AnswersAsync(caller, local);
        local.Process.Signal(LabSignal.Terminate);
        await AnswersAsync(caller, remote);
        Assert.Equal(0, caller.Report.Failed);

        await flocks.CruxAsync(east, "trust deny shop--west/inbound shop/galumph2");
        await flocks.CruxAsync(west, "trust deny shop/outbound shop--east/galumph2");
        Assert.Contains("does not let shop--west/inbound call", await RefusalAsync(west, "inbound"));
        await SignsNoKeyAsync(west, "outbound");

        // While they are apart, east changes all its keys and its leader, and west restarts.
        await west.Host.SetLinkAsync(up: false, Cancel);
        await Task.WhenAll(
            flocks.CruxAsync(east, "key rotate"),
            flocks.CruxAsync(east, "trust rotate galumph2_1 --at-once")
        );
        foreach (var node in new[] { leader, west })
        {
            node.Process.Signal(LabSignal.Terminate);
            await node.Process.WaitForExitAsync(PeeredFlocks.Limit, Cancel);
        }
        await west.Host.SetLinkAsync(up: true, Cancel);
        west.Start();
        var stream = west.Host.Start(
            "hold",
            Programs.Load,
            ["hold", "--socket", west.Socket, "--selector", Remote],
            PeeredFlocks.In()
        );
        await Eventually.HoldsAsync(
            PeeredFlocks.Limit,
            () => stream.Out.Contains("open") ? null : stream.Story + west.Process.Story,
            Cancel
        );
        await AnswersAsync(caller, remote);
        Assert.Single((await west.InsistAsync(node => node.MembersAsync(), Cancel)).Members);

        await Eventually.HoldsAsync(
            PeeredFlocks.Limit,
            async () =>
                await flocks.CruxAsync(west, "info get crux/placement/hordes/v1/contacts/shop/east") is var known
                && known.Contains($"{east.Host.Address}:")
                && !known.Contains($"{leader.Host.Address}:")
                    ? null
                    : known,
            Cancel
        );

        Assert.False(stream.HasExited);
        await flocks.CruxAsync(west, "horde peer remove east --horde shop");
        Assert.Equal(0, await stream.WaitForExitAsync(PeeredFlocks.Limit, Cancel));
        await flocks.CruxAsync(west, $"lookup {Remote} --horde shop", 1);
        Assert.Matches("west +ended", await flocks.CruxAsync(east, "horde peer list --horde shop"));
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task Failover_leaves_a_peer_that_has_died_for_the_next()
    {
        await using var flocks = await PeeredFlocks.CreateAsync(1, Cancel);
        await flocks.StartAsync();
        var (west, east) = (flocks.West, flocks.East[0]);
        string[] lines =
        [
            "horde create spare --nodes all",
            "horde peer invite shop --export galumph2 --horde spare",
            "horde peer accept north shop.invitation --horde shop",
            "horde peer set east --failover galumph2 --horde shop",
            "horde peer set north --failover galumph2 --horde shop",
        ];
        foreach (var line in lines)
            await flocks.CruxAsync(west, line);
        var (first, second) = (
            new LoadServer(east, "galumph2_1", settings: PeeredFlocks.In()),
            new LoadServer(west, "galumph2_2", settings: PeeredFlocks.In("spare"))
        );
        var caller = new LoadCaller(west, "galumph2", loops: 1, pauseMs: 50, settings: PeeredFlocks.In());
        await AnswersAsync(caller, first);

        east.Process.Signal(LabSignal.Kill);
        first.Process.Signal(LabSignal.Kill);

        await AnswersAsync(caller, second);
    }

    private static Task<TimeSpan> AnswersAsync(LoadCaller caller, LoadServer server)
    {
        var goal = caller.Report.ServedBy.GetValueOrDefault(server.Listed) + 5;
        return Eventually.HoldsAsync(
            PeeredFlocks.Limit,
            () =>
                caller.Report.ServedBy.GetValueOrDefault(server.Listed) >= goal
                    ? null
                    : $"{caller.Report}\n{server.Process.Story}\n{server.Node.Process.Story}",
            Cancel
        );
    }

    private static async Task<string> RefusalAsync(FulcrumHost node, string name)
    {
        var caller = node.Host.Start(
            name,
            Programs.Load,
            ["call", "--socket", node.Socket, "--selector", Remote, "--calls", "1"],
            PeeredFlocks.In(name: name)
        );
        await caller.WaitForExitAsync(PeeredFlocks.Limit, Cancel);
        return caller.LastLine;
    }

    private static async Task SignsNoKeyAsync(FulcrumHost node, string name)
    {
        using var channel = node.Connect();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (reeve, options) = (
            new Reeve.ReeveClient(channel),
            new CallOptions([new("crux-horde", "shop")], cancellationToken: Cancel)
        );
        var request = new FindRequest
        {
            Selector = new() { Group = "east", Api = "galumph2" },
        };
        var entry = Assert.Single((await reeve.FindAsync(request, options)).Offers).Entry;

        Assert.Empty((await reeve.FindAsync(new(request) { Caller = name }, options)).Offers);
        var enrolling = reeve.EnrollAsync(
            new()
            {
                Service = name,
                Destination = entry.KeyHash,
                PublicKey = ByteString.CopyFrom(key.ExportSubjectPublicKeyInfo()),
            },
            options
        );
        Assert.Equal(
            StatusCode.PermissionDenied,
            (await Assert.ThrowsAsync<RpcException>(() => enrolling.ResponseAsync)).StatusCode
        );
    }
}
