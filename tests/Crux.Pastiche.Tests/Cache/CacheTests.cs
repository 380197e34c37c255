using Crux.Node;
using Crux.Pastiche.Cache;
using Grpc.Core;
using static Crux.Pastiche.Tests.FileFlock;

namespace Crux.Pastiche.Tests.Cache;

public sealed class CacheTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Eviction_takes_surplus_then_least_recently_used_copies_and_never_what_is_pinned_needed_or_the_last()
    {
        await using var flock = new FileFlock(TimeSpan.FromHours(1), configure: (node, options) =>
            options.Quota = node == 2 ? "2.4MB" : null
        );
        await flock.Nodes.StartAsync(4);
        var (pinned, running, last) = (
            await flock.SeedAsync(Content(1), 1, 2, 3, 4),
            await flock.SeedAsync(Content(2), 1, 2, 3, 4),
            await flock.SeedAsync(Content(3), 2)
        );
        var (published, lastIntact) = (
            await flock.SeedAsync(Content(4), 1, 2, 3),
            await flock.SeedAsync(Content(5), 1, 2)
        );
        var (used, unused, surplus) = (
            await flock.SeedAsync(Content(6), 1, 2),
            await flock.SeedAsync(Content(7), 1, 2),
            await flock.SeedAsync(Content(8), 1, 2, 3, 4)
        );
        File.WriteAllBytes(flock.PathOf(1, lastIntact), Content(0));
        await flock.RunAsync(FileAction.Pin, pinned, flock.HolderOf(2));
        await flock.On(2).FetchAsync(used, Cancel);
        await flock.Nodes.CrashAsync(2);
        await flock.Nodes.StartNodeAsync(2);
        await flock.Nodes.WhenWholeAsync();
        await UntilAsync(
            () =>
                flock
                    .Nodes.Nodes.Select(node => node.View.Current.Find(flock.Nodes[2].Id))
                    .Select(it => (it?.Incarnation, it?.Status))
                    .Distinct()
                    .Count() == 1,
            "the restart"
        );
        flock.On(2).Retention.KeepOnNode(() => [running]);
        flock
            .On(2)
            .Retention.KeepInFlock(_ => Task.FromResult<IEnumerable<FileReference>>([new(published, "a record")]));

        await Assert.ThrowsAsync<DiskException>(() => flock.SeedAsync(Content(9, 2_000_000), 2));
        foreach (var (index, victim) in new[] { surplus, unused, used }.Index())
        {
            var before = flock.NamesOn(2).ToList();
            await flock.SeedAsync(Content(10 + index), 2);
            Assert.Equal([victim.Hex], before.Except(flock.NamesOn(2)));
        }
        Assert.Contains(
            "n2 has reached its quota of 2.4MB",
            (await Assert.ThrowsAsync<DiskException>(() => flock.SeedAsync(Content(20), 2))).Message,
            StringComparison.Ordinal
        );
        Assert.All([pinned, running, last, published, lastIntact], sum => Assert.Contains(sum.Hex, flock.NamesOn(2)));

        await Assert.ThrowsAsync<RpcException>(() => flock.RunAsync(FileAction.Remove, running));
        Assert.Equal(4, flock.HoldersOf(Content(2)).Count);
        for (var seed = 30; seed < 45; seed++)
        {
            await flock.RunAsync(FileAction.Evict, await flock.SeedAsync(Content(seed), 1, 3, 4));
            Assert.NotEmpty(flock.HoldersOf(Content(seed)));
        }
    }

    [Fact]
    public async Task An_offered_file_is_added_on_request_and_the_scrub_has_a_damaged_copy_replaced()
    {
        var offered = "";
        await using var flock = new FileFlock(TimeSpan.FromMilliseconds(200), configure: (node, options) =>
        {
            options.ScrubPeriod = "1s";
            options.Quota = "1.5MB";
            if (node == 1)
                options.Offer.Add(offered);
        });
        offered = Path.Join(flock.Nodes.Folder, "offered");
        var path = Path.Join(Directory.CreateDirectory(Path.Join(offered, "models")).FullName, "m.bin");
        File.WriteAllBytes(path, Content(1));
        File.WriteAllBytes(offered + ".secret", Content(2));
        File.CreateSymbolicLink(Path.Join(offered, "link"), offered + ".secret");
        await flock.Nodes.StartAsync(2);

        await Assert.ThrowsAsync<IOException>(() => flock.On(2).FetchAsync(SumOf(Content(2)), Cancel));
        File.WriteAllBytes(Path.Join(offered, "large.bin"), Content(4, 2_000_000));
        Assert.Contains(
            "quota of 1.5MB",
            (
                await Assert.ThrowsAsync<IOException>(() =>
                    flock.On(2).FetchAsync(SumOf(Content(4, 2_000_000)), Cancel)
                )
            ).Message
        );
        Assert.Empty((await flock.On(2).ListAsync([], Cancel)).Files);
        Assert.Equal(Content(1), File.ReadAllBytes(await flock.On(2).FetchAsync(SumOf(Content(1)), Cancel)));
        File.WriteAllBytes(path, Content(3));
        Assert.Equal(Content(3), File.ReadAllBytes(await flock.On(1).FetchAsync(SumOf(Content(3)), Cancel)));

        var damaged = flock.On(2).Parts.Store.Find(SumOf(Content(1)))!;
        File.Move(path, flock.PathOf(2, damaged.Sum), overwrite: true);
        await UntilAsync(() => flock.On(2).Parts.Store.Find(damaged.Sum) is { } copy && copy != damaged, "a new copy");
        Assert.Equal([1, 2], flock.HoldersOf(Content(1)));
    }

    [Fact]
    public async Task An_unreadable_copy_stays_on_disk_and_counts_again_once_it_is_readable()
    {
        await using var flock = new FileFlock(TimeSpan.FromHours(1), configure: (_, options) =>
            options.ScrubPeriod = "1s"
        );
        await flock.Nodes.StartAsync(1);
        var (sum, parts, target) = (
            await flock.SeedAsync(Content(1), 1),
            flock.On(1).Parts,
            Path.Join(flock.Nodes.Folder, "target")
        );
        // Root ignores modes, but .NET reports a directory as forbidden too.
        File.Copy(flock.PathOf(1, sum), target + ".intact");
        File.Move(File.CreateSymbolicLink(target + ".link", target).FullName, flock.PathOf(1, sum), overwrite: true);
        Directory.CreateDirectory(target);

        Assert.False(await parts.Verifier.VerifyAsync(sum, Cancel));
        Assert.Empty(parts.Store.List([]));
        Assert.Equal(target, new FileInfo(flock.PathOf(1, sum)).LinkTarget);

        Directory.Delete(target);
        File.Move(target + ".intact", flock.PathOf(1, sum), overwrite: true);
        await UntilAsync(() => parts.Store.Find(sum) is not null, "the copy to count again");
    }

    [Fact]
    public async Task A_disk_that_others_fill_loses_files_only_if_that_frees_enough()
    {
        await using var flock = new FileFlock(TimeSpan.FromHours(1), configure: (_, options) =>
            options.MinFree = "1MiB"
        );
        await flock.Nodes.StartAsync(2);
        using var disk = new SmallDisk(flock.FolderOf(2));
        var (last, _) = (await flock.SeedAsync(Content(1), 2), await flock.SeedAsync(Content(2), 1, 2));
        var partial = Path.Join(
            Directory.CreateDirectory(flock.On(2).Parts.Store.Layout.Partials).FullName,
            SumOf(Content(3)).Hex
        );
        await File.WriteAllBytesAsync(partial, Content(3), Cancel);
        disk.Fill();

        await flock.On(2).Parts.Space.TrimAsync(Cancel);
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => flock.PutAsync(2, Content(4)));

        Assert.Equal((2, true), (flock.NamesOn(2).Count(), File.Exists(partial)));
        Assert.StartsWith("The disk of node n2 is full", Assert.Single(flock.On(2).Warnings), StringComparison.Ordinal);

        disk.Free();
        disk.Fill(leftBytes: 600_000);
        await flock.On(2).Parts.Space.TrimAsync(Cancel);

        Assert.Equal((last.Hex, false), (Assert.Single(flock.NamesOn(2)), File.Exists(partial)));
        Assert.Empty(flock.On(2).Warnings);
    }

    [Theory]
    [InlineData(" 1.5 gib ", "400Mbit/s", "localhost:9000", 0)]
    [InlineData("20G", "50 MB/s", "[::1]:9000", 0)]
    [InlineData("-1", "1kB/s", "9000", 3)]
    [InlineData("99999999999T", "fast", "0.0.0.0:9000", 3)]
    public void Settings_are_checked_and_plain_http_stays_on_loopback(
        string quota,
        string bandwidth,
        string listen,
        int problems
    ) =>
        Assert.Equal(
            problems,
            new CruxNodeOptions
            {
                Flock = "a",
                Bloc = "b",
                FlockFile = "c",
                Name = "d",
                Files = { Quota = quota, Bandwidth = bandwidth },
                S3 = { Listen = listen },
            }
                .Problems()
                .Count
        );
}
