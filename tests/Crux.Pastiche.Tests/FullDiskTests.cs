using Grpc.Core;
using static Crux.Pastiche.Tests.FileFlock;

namespace Crux.Pastiche.Tests;

public sealed class FullDiskTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_full_disk_among_three_fails_no_put_loses_nothing_and_gets_its_copy_once_there_is_room()
    {
        await using var flock = new FileFlock(TimeSpan.FromMilliseconds(200));
        await flock.Nodes.StartAsync(3);
        using var disk = new SmallDisk(flock.FolderOf(3));
        var (before, during) = (Content(1), Content(2));
        await flock.PutAsync(1, before);
        disk.Fill();

        var direct = await flock.PutAsync(3, Content(3));
        var copied = await flock.PutAsync(1, during);
        var fetched = await Assert.ThrowsAnyAsync<IOException>(() => flock.On(3).FetchAsync(SumOf(during), Cancel));

        Assert.All([direct.Warning, copied.Warning, fetched.Message], message =>
            Assert.Contains("The disk of node n3 is full", message, StringComparison.Ordinal)
        );
        Assert.All([direct, copied], reply =>
            Assert.StartsWith("The file has only 2 of its 3 copies", reply.Warning, StringComparison.Ordinal)
        );
        Assert.All([Content(3), during], content => Assert.Equal([1, 2], flock.HoldersOf(content)));
        Assert.Equal([SumOf(before).Hex], flock.NamesOn(3));
        Assert.Equal(before, await File.ReadAllBytesAsync(await flock.On(3).FetchAsync(SumOf(before), Cancel), Cancel));
        bool Warns() =>
            Enumerable
                .Range(1, 3)
                .Any(node =>
                    flock.On(node).Warnings.Any(warning => warning.Contains("n3 is full", StringComparison.Ordinal))
                );
        await UntilAsync(Warns, "the leader's warning");

        disk.Free();
        await UntilAsync(() => flock.HoldersOf(during).Count == 3 && !Warns(), "the third copy");
    }

    [Fact]
    public async Task A_put_fails_if_only_one_of_three_nodes_has_room()
    {
        await using var flock = new FileFlock(TimeSpan.FromHours(1), configure: (node, files) =>
            files.Quota = node > 1 ? "100KB" : "10MB"
        );
        await flock.Nodes.StartAsync(3);

        foreach (var node in new[] { 1, 2 })
        {
            var refusal = await Assert.ThrowsAsync<RpcException>(() => flock.PutAsync(node, Content(node)));
            Assert.Matches("Only 1 of 3 nodes.*n3 has reached its quota", refusal.Status.Detail);
        }
    }

    [Fact]
    public async Task An_interrupted_download_ends_on_a_full_disk_because_it_has_its_space()
    {
        await using var flock = new FileFlock(TimeSpan.FromHours(1));
        await flock.Nodes.StartAsync(2);
        using var disk = new SmallDisk(flock.FolderOf(2));
        var content = Content(1, 3 * PasticheLimits.PieceBytes);
        var sum = await flock.SeedAsync(content, 1);
        var partial = Path.Join(Directory.CreateDirectory(flock.On(2).Parts.Store.Layout.Partials).FullName, sum.Hex);
        await File.WriteAllBytesAsync(
            partial,
            [.. content[..^PasticheLimits.PieceBytes], .. new byte[PasticheLimits.PieceBytes]],
            Cancel
        );
        disk.Fill();

        await flock.On(2).FetchAsync(sum, Cancel);

        // There was no room for its piece table either.
        Assert.True(await flock.On(2).Parts.Verifier.VerifyAsync(sum, Cancel));
        Assert.Equal([1, 2], flock.HoldersOf(content));
    }

    [Fact]
    public async Task A_put_goes_to_another_node_where_the_best_one_is_full()
    {
        await using var flock = new FileFlock(TimeSpan.FromHours(1), racks: "aaab");
        await flock.Nodes.StartAsync(4);
        using var disk = new SmallDisk(flock.FolderOf(4));
        disk.Fill();

        await flock.PutAsync(1, Content(1));

        Assert.Equal([1, 2, 3], flock.HoldersOf(Content(1)));
        Assert.Empty((await flock.PutAsync(4, Content(2))).Warning);
        Assert.Equal([1, 2, 3], flock.HoldersOf(Content(2)));
    }
}
