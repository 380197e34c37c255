using Amazon.S3.Model;
using Crux.Pastiche.Hosting;
using Crux.Services.Operator;
using Crux.System.Tests.Lab;

namespace Crux.Pastiche.Tests.S3;

public sealed class LostObjectTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_node_names_an_object_with_too_few_copies_or_none_and_no_other()
    {
        await using var flock = new S3Flock();
        await flock.InitializeAsync();
        await flock.Nodes.StartNodeAsync(3);
        await Eventually.HoldsAsync(
            Limit,
            async () => await CountKeepersAsync(flock) == 3 ? null : "three store nodes",
            Cancel
        );
        using var client = flock.Client();
        var warnings = new List<string?>();
        client.AfterResponseEvent += (_, answer) =>
            warnings.Add(
                ((Amazon.Runtime.WebServiceResponseEventArgs)answer).ResponseHeaders.TryGetValue(
                    "x-crux-warning",
                    out var text
                )
                    ? text
                    : null
            );
        await client.PutBucketAsync("shop", Cancel);
        await client.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = "shop",
                Key = "kept",
                ContentBody = "kept",
            },
            Cancel
        );
        Assert.Null(warnings[^1]);
        Assert.DoesNotContain(await AskAsync(flock, 2), finding => finding.IsTrouble);

        await flock.Nodes.CrashAsync(3);
        await flock.Nodes.WhenWholeAsync();
        await client.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = "shop",
                Key = "late",
                ContentBody = "late",
            },
            Cancel
        );
        Assert.Contains("only 2 of its 3 copies", warnings[^1], StringComparison.Ordinal);
        await UntilAsync(flock, 2, "file-few-copies", "s3://shop/late");

        await Task.WhenAll(flock.Nodes.CrashAsync(1), flock.Nodes.CrashAsync(2));
        foreach (
            var copy in Directory.GetFiles(
                flock.Nodes.Folder,
                FileFlock.SumOf("late"u8.ToArray()).Hex,
                SearchOption.AllDirectories
            )
        )
            File.Delete(copy);
        await flock.Nodes.StartAsync(3);
        for (var node = 1; node <= 3; node++)
            await UntilAsync(flock, node, "file-lost", "the content of the object s3://shop/late.");

        await client.DeleteObjectAsync("shop", "late", Cancel);
        await Eventually.HoldsAsync(
            Limit,
            async () => (await AskAsync(flock, 3) is [var finding, ..]) ? finding.What : null,
            Cancel
        );
    }

    private static async Task<int> CountKeepersAsync(S3Flock flock)
    {
        var status = await new Store.Wire.Info.InfoClient(flock.Nodes.Connect(flock.Nodes[1])).GetStatusAsync(
            new(),
            cancellationToken: Cancel
        );
        return status.Keepers.Count(it => !it.Keeper.Learner);
    }

    private static Task<IReadOnlyList<Finding>> AskAsync(S3Flock flock, int node) =>
        flock.Nodes[node].GetSystem<PasticheSystem>().AskOthersAsync(Cancel);

    private static Task<TimeSpan> UntilAsync(S3Flock flock, int node, string code, string words) =>
        Eventually.HoldsAsync(
            Limit,
            async () =>
            {
                var findings = await AskAsync(flock, node);
                Assert.DoesNotContain(findings, it =>
                    it.Code == "file-lost" && it.What.Contains("kept", StringComparison.Ordinal)
                );
                return findings.Any(it => it.Code == code && it.What.Contains(words, StringComparison.Ordinal))
                    ? null
                    : string.Join(' ', findings);
            },
            Cancel
        );
}
