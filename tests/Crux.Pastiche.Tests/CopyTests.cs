using Google.Protobuf;
using Grpc.Core;
using static Crux.Pastiche.Tests.FileFlock;

namespace Crux.Pastiche.Tests;

public sealed class CopyTests
{
    private static readonly TimeSpan NoRepair = TimeSpan.FromHours(1);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_put_reaches_three_racks_and_a_reader_skips_damaged_copies()
    {
        await using var flock = new FileFlock(NoRepair, racks: "aabc");
        await flock.Nodes.StartAsync(4);
        var content = Content(1);
        var sum = SumOf(content);

        Assert.Equal(["n1", "n3", "n4"], (await flock.PutAsync(1, content)).Holders.Order());
        Assert.Equal([1, 3, 4], flock.HoldersOf(content));
        Assert.Equal(3, Assert.Single((await flock.On(2).ListAsync([], Cancel)).Files).Holders.Count);

        await File.WriteAllBytesAsync(flock.PathOf(1, sum), Content(2), Cancel);
        await File.WriteAllBytesAsync(flock.PathOf(3, sum), content[..100], Cancel);
        var paths = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => flock.On(2).FetchAsync(sum, Cancel)));
        Assert.Equal(content, await File.ReadAllBytesAsync(paths.Distinct().Single(), Cancel));
        Assert.Equal(content, await File.ReadAllBytesAsync(await flock.On(1).FetchAsync(sum, Cancel), Cancel));

        foreach (var node in flock.HoldersOf(content))
            await File.WriteAllBytesAsync(flock.PathOf(node, sum), Content(2), Cancel);
        var lost = await Assert.ThrowsAsync<IOException>(() => flock.On(2).FetchAsync(sum, Cancel));
        Assert.Contains("No reachable node has an intact copy", lost.Message, StringComparison.Ordinal);
        Assert.All([1, 2, 3, 4], node => Assert.Empty(flock.NamesOn(node)));

        await flock.PutAsync(2, content);
        Assert.Equal([2, 3, 4], flock.HoldersOf(content));
    }

    [Fact]
    public async Task Content_that_comes_with_a_request_is_stored_only_if_it_is_intact()
    {
        await using var flock = new FileFlock(NoRepair);
        await flock.Nodes.StartAsync(2);
        var (sent, held) = (Content(1, 100), Content(2, 100));
        await flock.SeedAsync(held, 1);

        foreach (var sum in new[] { SumOf(sent), SumOf(held) })
        {
            var request = new KeepRequest
            {
                Checksum = $"{sum}",
                Content = ByteString.CopyFrom(sent),
                Sources = { flock.HolderOf(1) },
            };
            await flock.On(2).Parts.Fetcher.KeepAsync(request, Cancel);
        }

        Assert.Equal([2], flock.HoldersOf(sent));
        Assert.Equal([1, 2], flock.HoldersOf(held));
        Assert.Equal((2, 200), flock.On(2).Parts.Store.Usage());
    }

    [Fact]
    public async Task A_read_survives_missing_and_damaged_checks_and_never_passes_on_a_damaged_piece()
    {
        await using var flock = new FileFlock(NoRepair);
        await flock.Nodes.StartAsync(1);
        var (content, parts) = (Content(1, 1_500_000), flock.On(1).Parts);
        var sum = await flock.SeedAsync(content, 1);
        var (path, read) = (parts.Store.Layout.ChecksOf(sum), new List<byte>());
        var checks = await File.ReadAllBytesAsync(path, Cancel);
        async Task<byte[]> ReadAsync()
        {
            read.Clear();
            await foreach (var block in parts.Reader.ReadAsync(sum, 0, content.Length, Cancel))
                read.AddRange(block.Span);
            return [.. read];
        }

        File.Delete(path);
        Assert.Equal(content, await ReadAsync());
        await File.WriteAllBytesAsync(path, [.. checks[..^1], (byte)~checks[^1]], Cancel);
        Assert.Equal(content, await ReadAsync());
        Assert.Equal(checks, await File.ReadAllBytesAsync(path, Cancel));

        await File.WriteAllBytesAsync(flock.PathOf(1, sum), [.. content[..^1], (byte)~content[^1]], Cancel);
        await Assert.ThrowsAsync<IOException>(ReadAsync);
        Assert.Equal(content[..(2 * PasticheLimits.PieceBytes)], read);
    }

    [Fact]
    public async Task Wrong_or_interrupted_uploads_leave_nothing_and_a_restart_keeps_complete_files()
    {
        await using var flock = new FileFlock(NoRepair);
        await flock.Nodes.StartNodeAsync(1);
        Assert.Equal(["n1"], (await flock.PutAsync(1, [])).Holders);
        string[] onlyEmpty = [SumOf([]).Hex];

        var wrong = await Assert.ThrowsAsync<RpcException>(() =>
            flock.PutAsync(1, Content(1), claimed: SumOf(Content(2)))
        );
        Assert.Contains("do not match", wrong.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(onlyEmpty, flock.NamesOn(1));

        using (var call = flock.Desk(1).Put(cancellationToken: Cancel))
        {
            await call.RequestStream.WriteAsync(
                new PutRequest
                {
                    Header = new HeldFile { Checksum = SumOf(Content(1)).ToString(), SizeBytes = Content(1).Length },
                },
                Cancel
            );
            await call.RequestStream.WriteAsync(
                new PutRequest { Data = ByteString.CopyFrom(Content(1), 0, 1000) },
                Cancel
            );
            await UntilAsync(() => flock.NamesOn(1).Count() == 2, "a temporary file");
            Assert.Single((await flock.On(1).ListAsync([], Cancel)).Files);
        }
        await UntilAsync(() => flock.NamesOn(1).SequenceEqual(onlyEmpty), "the temporary file to go");

        await flock.Nodes.CrashAsync(1);
        await File.WriteAllTextAsync(Path.Join(flock.FolderOf(1), "v1", ".crux-left.tmp"), "half", Cancel);
        await flock.Nodes.StartNodeAsync(1);
        Assert.Equal(flock.PathOf(1, SumOf([])), await flock.On(1).FetchAsync(SumOf([]), Cancel));
        Assert.Equal(onlyEmpty, flock.NamesOn(1));
    }
}
