using Crux.Contracts.Info;
using Crux.Store.Etcd;

namespace Crux.Store.Tests.Conformance;

public sealed class RelayedEtcdTests(RelayedEtcdSite site) : ConformanceTests(site), IClassFixture<RelayedEtcdSite>
{
    private readonly EtcdServer _etcd = site.Etcd;

    [Fact]
    public async Task Only_the_leader_connects_through_a_crash_of_etcd_until_a_listing_is_too_large_for_it()
    {
        var leader = Flock.NumberOf(Flock[1].View.Current.Leader!.Value);
        var (writer, reader) = (Flock.Info((leader % 3) + 1), Flock.Info(((leader + 1) % 3) + 1));
        var first = await writer.PutAsync("crash/a", "one");
        await using var watch = reader.WatchAsync("crash/", first.Revision - 1, Cancel).GetAsyncEnumerator(Cancel);
        await NextAsync(watch);

        _etcd.Kill();
        var write = writer.PutAsync("crash/a", "two");
        _etcd.Start();
        Assert.Equal($"{(await write).Revision} crash/a=two", Describe(await NextAsync(watch)));
        Assert.Equal((true, false, false), (IsConnected(Flock.Info(leader)), IsConnected(writer), IsConnected(reader)));

        var keys = Enumerable.Range(0, (9 << 20) / InfoLimits.MaxValueBytes).Select(it => $"large/{it}").ToList();
        foreach (var key in keys)
            await writer.CommitAsync(new([], [new(key, new byte[InfoLimits.MaxValueBytes])]), Cancel);
        Assert.Equal(keys.Count, (await reader.ListAsync("large/", Cancel)).Entries.Count);
        await writer.CommitAsync(new([], [.. keys.Select(key => new InfoWrite(key, null))]), Cancel);
    }

    private static bool IsConnected(GroupInfoSystem info) => ((EtcdBackend)info.Backend!).Connection.IsOpen;
}
