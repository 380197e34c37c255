using Crux.Contracts.Info;
using Crux.Node.Systems;
using Crux.Store.Etcd;
using Crux.Store.Wire;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Crux.Store.Tests.Conformance;

public sealed class EtcdConformanceTests(EtcdSite site) : ConformanceTests(site), IClassFixture<EtcdSite>
{
    private readonly EtcdSite _site = site;
    private readonly EtcdServer _etcd = site.Etcd;

    [Fact]
    public async Task A_write_and_a_watch_outlast_a_crash_of_etcd()
    {
        var first = await Flock.Info(1).PutAsync("crash/a", "one");
        await using var watch = Flock
            .Info(2)
            .WatchAsync("crash/", first.Revision - 1, Cancel)
            .GetAsyncEnumerator(Cancel);
        await NextAsync(watch);
        _etcd.Kill();
        var write = Flock.Info(1).PutAsync("crash/a", "two");
        var findings = await Flock.Info(3).ExamineAsync(Cancel);
        _etcd.Start();

        Assert.Equal("info-etcd", findings.Single().Code);
        Assert.Equal($"{(await write).Revision} crash/a=two", Describe(await NextAsync(watch)));
    }

    [Fact]
    public async Task A_delete_at_the_revision_of_a_compaction_is_not_silently_dropped()
    {
        var put = await Flock.Info(1).PutAsync("compact/a", "one");
        await Flock.Info(1).CommitAsync(new([], [new("compact/a", null)]), Cancel);
        using var etcd = Connect();
        // A compaction request has its revision in field 1, as this wrapper has.
        var request = new Int64Value { Value = (await AskAsync(etcd)).Header.Revision }.ToByteArray();
        var raw = Marshallers.Create(bytes => bytes, bytes => bytes);
        var compact = new Method<byte[], byte[]>(MethodType.Unary, "etcdserverpb.KV", "Compact", raw, raw);
        await etcd.UseAsync(channel => channel.AsyncUnaryCall(compact, null, default, request).ResponseAsync, Cancel);

        Assert.Equal(
            InfoFault.Compacted,
            await FaultOfAsync(Flock.Info(2).WatchAsync("compact/", put.Revision, Cancel).FirstAsync(Cancel).AsTask())
        );
    }

    [Fact]
    public async Task A_write_that_is_sent_twice_takes_effect_once()
    {
        await Flock.Info(1).ReadAsync("twice");
        var request = new Request
        {
            Commit = new() { Id = ByteString.CopyFromUtf8("twice"), Conditions = { new Condition { Key = "twice" } } },
        };
        request.Commit.Writes.Add(new Write { Key = "twice", Value = ByteString.Empty });
        Task<Reply> SendAsync() =>
            Flock.Info(1).Backend!.CallAsync(request, _site.Clock.Now() + InfoFlock.Limit, Cancel);

        var first = await SendAsync();
        await Flock.Info(1).PutAsync("twice", "later");
        Assert.True(first.Succeeded);
        Assert.Equal(first, await SendAsync());
        Assert.Equal("later", await Flock.Info(1).ReadAsync("twice"));
    }

    [Fact]
    public async Task An_untrusted_server_plaintext_and_a_transaction_over_etcds_limit_are_refused()
    {
        Assert.Equal(
            InfoFault.Refused,
            await FaultOfAsync(
                Flock
                    .Info(1)
                    .CommitAsync(
                        new(
                            [.. Enumerable.Range(0, 200).Select(i => new InfoCondition($"over/{i}", 0))],
                            [new("over", [])]
                        ),
                        Cancel
                    )
            )
        );
        using var doubting = Connect(authority: "other-ca.pem");
        Assert.Contains(
            "certificate chain",
            doubting.Describe(await Assert.ThrowsAsync<RpcException>(() => AskAsync(doubting))),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "without TLS",
            new EtcdOptions { Endpoints = "http://127.0.0.1:2379" }
                .Problems()
                .Single(),
            StringComparison.Ordinal
        );
    }

    private static Task<EtcdTxnReply> AskAsync(EtcdConnection etcd) =>
        etcd.UseAsync(calls => new KV.KVClient(calls).TxnAsync(new()).ResponseAsync, Cancel);

    private EtcdConnection Connect(string authority = "ca.pem")
    {
        var options = _etcd.Options;
        (options.Endpoints, options.CaFile) = (options.SplitEndpoints()[0], _etcd.PathOf(authority));
        return new EtcdConnection(options);
    }
}
