using System.Security.Cryptography;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests;

[Trait("Length", "Long")]
public sealed class SwarmTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_pull_that_fills_its_link_keeps_the_flock_whole_and_resumes_after_a_kill()
    {
        await using var flock = await LabFlock.CreateAsync(2, Cancel);
        var (seed, puller, content) = (flock.Nodes[0], flock.Nodes[1], new byte[32 << 20]);
        new Random(1).NextBytes(content);
        var (sum, offered, copy) = (
            Convert.ToHexStringLower(SHA256.HashData(content)),
            Directory.CreateDirectory(flock.Lab.Directory.In("offered")).FullName,
            flock.Lab.Directory.In("copy")
        );
        File.WriteAllBytes(Path.Join(offered, "file"), content);
        await flock.Lab.ShapeAsync(megabits: 8, Cancel);
        seed.Start("--files-offer", offered);
        puller.Start();
        await flock.WhenWholeAsync(flock.Nodes, Limit, Cancel);

        puller.Crux("files", "get", sum, "--out", copy);
        // The link needs six seconds for this much, which is longer than the flock waits for a heartbeat.
        await Eventually.HoldsAsync(
            Limit,
            async () =>
            {
                foreach (var node in flock.Nodes)
                    Assert.Equal(
                        2,
                        (await node.InsistAsync(it => it.MembersAsync(), Cancel)).Members.Count(member =>
                            !member.Unreachable
                        )
                    );
                return puller.Host.ReceivedBytes() > 6_000_000 ? null : puller.Process.Story;
            },
            Cancel
        );
        puller.Process.Signal(LabSignal.Kill);
        await puller.Process.WaitForExitAsync(Limit, Cancel);
        await flock.Lab.ShapeAsync(megabits: 1000, Cancel);
        puller.Start();
        await flock.WhenWholeAsync(flock.Nodes, Limit, Cancel);

        var get = puller.Crux("files", "get", sum, "--out", copy);
        Assert.True(await get.WaitForExitAsync(Limit, Cancel) == 0, get.Story);
        Assert.True(content.AsSpan().SequenceEqual(File.ReadAllBytes(copy)));
        Assert.Matches($@"Resuming sha256:{sum}: \d+ of 64 pieces", puller.Process.Out + puller.Process.Error);
    }
}
