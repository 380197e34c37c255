using System.Security.Cryptography;
using Crux.Pastiche.Cache;
using static Crux.Pastiche.PasticheLimits;
using static Crux.Pastiche.Tests.FileFlock;

namespace Crux.Pastiche.Tests.Swarm;

public sealed class SwarmTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_swarm_spreads_a_file_and_names_the_senders_of_wrong_pieces_and_false_tables()
    {
        await using var flock = new FileFlock(TimeSpan.FromHours(1), racks: "aabbb");
        await flock.Nodes.StartAsync(5);
        var (content, other) = (Content(1, (9 * PieceBytes) + 7), Content(2, (9 * PieceBytes) + 7));
        var sum = await flock.SeedAsync(content, 1);
        File.Delete(flock.On(1).Parts.Store.Layout.TableOf(sum));

        // The first node of a relay group does not exist, so the next takes over.
        var gone = new Holder { NodeId = new NodeId(1, 1).ToString(), Name = "n9" };
        Assert.Equal(
            ["held", "held", "held", "held", "held", "It is unreachable."],
            await flock.RunAsync(FileAction.Preload, sum, [gone, .. Enumerable.Range(1, 5).Select(flock.HolderOf)])
        );
        Assert.Equal([1, 2, 3, 4, 5], flock.HoldersOf(content));

        sum = await flock.SeedAsync(other, 1);
        File.WriteAllBytes(flock.PathOf(1, sum), [.. other[..^1], (byte)~other[^1]]);
        Assert.Contains(
            "n1: It sent wrong bytes.",
            (await Assert.ThrowsAsync<IOException>(() => flock.On(2).FetchAsync(sum, Cancel))).Message,
            StringComparison.Ordinal
        );
        Assert.StartsWith("Node n1 sent wrong bytes", Assert.Single(flock.On(2).Warnings), StringComparison.Ordinal);
        Assert.False(File.Exists(flock.PathOf(1, sum)));

        await flock.SeedAsync(other, 3);
        File.WriteAllBytes(flock.PathOf(3, sum), content);
        var table = PieceTable.Create(content.Length, [.. content.Chunk(PieceBytes).SelectMany(SHA256.HashData)]);
        flock.On(3).Parts.Store.Hashes.Save(new(sum, content.Length, default), table, checks: null);
        await Assert.ThrowsAsync<IOException>(() => flock.On(4).FetchAsync(sum, Cancel));
        Assert.False(File.Exists(flock.PathOf(4, sum)));

        await flock.SeedAsync(other, 5);
        await flock
            .On(4)
            .Parts.Fetcher.KeepAsync(
                new KeepRequest { Checksum = sum.ToString(), Sources = { flock.HolderOf(3) } },
                Cancel
            );
        Assert.Equal([4, 5], flock.HoldersOf(other));
        Assert.StartsWith("Node n3 sent wrong bytes", Assert.Single(flock.On(4).Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_interrupted_downloads_complete_each_other_while_the_only_seed_is_too_slow()
    {
        await using var flock = new FileFlock(TimeSpan.FromHours(1), configure: (node, options) =>
            options.Bandwidth = node == 1 ? "100kB/s" : null
        );
        await flock.Nodes.StartAsync(3);
        // At its limit the seed would need minutes for the missing halves.
        var content = Content(1, 64 * PieceBytes);
        var sum = await flock.SeedAsync(content, 1);
        foreach (var node in new[] { 2, 3 })
        {
            var layout = flock.On(node).Parts.Store.Layout;
            Directory.CreateDirectory(layout.Partials);
            File.WriteAllBytes(
                layout.PartialOf(sum),
                [
                    .. content
                        .Chunk(PieceBytes)
                        .SelectMany((piece, index) => index % 2 == node % 2 ? piece : new byte[PieceBytes]),
                ]
            );
        }

        // The leader introduces neighbours only once it knows of a holder.
        await UntilAsync(
            () => Enumerable.Range(1, 3).Any(node => flock.On(node).Parts.Lookup.ReadTable([sum]).Files.Count > 0),
            "the seed's report"
        );
        await Task.WhenAll(flock.On(2).FetchAsync(sum, Cancel), flock.On(3).FetchAsync(sum, Cancel))
            .WaitAsync(TimeSpan.FromMinutes(2), Cancel);

        Assert.Equal([1, 2, 3], flock.HoldersOf(content));
        Assert.Empty(Directory.GetFiles(flock.On(2).Parts.Store.Layout.Partials));
    }

    [Fact]
    public async Task A_download_that_waits_for_its_own_bandwidth_limit_does_not_count_as_stalled()
    {
        await using var flock = new FileFlock(TimeSpan.FromHours(1), configure: (node, options) =>
            options.Bandwidth = node == 2 ? "100kB/s" : null
        );
        await flock.Nodes.StartAsync(2);
        var sum = await flock.SeedAsync(Content(1, 64 * PieceBytes), 1);
        var fetcher = flock.On(2).Parts.Fetcher;

        var fetching = fetcher.KeepAsync(
            new KeepRequest { Checksum = sum.ToString(), Sources = { flock.HolderOf(1) } },
            Cancel
        );

        await UntilAsync(() => fetcher.Find(sum) is { File: not null, Idle.Ticks: 0 }, "a wait for the limit");
        Assert.False(fetching.IsCompleted);
    }

    [Fact]
    public void A_piece_table_with_any_damage_is_refused()
    {
        var (random, raw) = (new Random(1), PieceTable.Create(PieceBytes + 1, new byte[64]).Raw.ToArray());
        Assert.Equal(1, PieceTable.Read(raw)!.LengthOf(1));
        for (var at = 0; at < raw.Length; at++)
        {
            Assert.Null(PieceTable.Read(raw[..at]));
            Assert.Null(PieceTable.Read([.. raw[..at], (byte)(raw[at] ^ random.Next(1, 256)), .. raw[(at + 1)..]]));
            Assert.Null(
                PieceTable.Read(
                    PieceTable.Create(random.NextInt64(long.MinValue, long.MaxValue), new byte[64]).Raw.ToArray()
                )
            );
        }
    }
}
