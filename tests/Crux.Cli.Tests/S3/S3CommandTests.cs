using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Amazon.S3;
using Crux.Cli.Running;
using Crux.Daemon;
using Crux.Documents;
using Crux.Intent.Muster;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Operations.Files;
using Crux.Placement.Muster;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Cli.Tests.S3;

public sealed class S3CommandTests : IAsyncDisposable
{
    private readonly Dictionary<string, string> _environment = [];
    private readonly SystemsFlock _flock = new([
        .. BuiltInSystems.List.Where(system => system.Name is "info" or "pastiche" or "muster" or "s3"),
    ])
    {
        Configure = (node, options) => options.S3.Listen = node > 1 ? $"{options.Address}:23900" : null,
    };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _flock.DisposeAsync();

    [Fact]
    public async Task A_build_machine_publishes_its_own_api_and_old_instances_are_removed()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        _environment[GlobalOptions.OperatorKeyVariable] = _flock.KeyPath;
        await _flock.StartAsync(3);
        await _flock.SealAsync();
        await Task.WhenAll(_flock.Nodes.Select(node => node.GetSystem<IGroupInfo>().WhenCreatedAsync(Cancel)));
        Assert.Matches(@"n2 +http://\S+\s+n3 +http://", (await RunAsync("s3 endpoints")).Out);
        Assert.Equal(ExitCode.Usage, (await RunAsync("s3 key new ci --publish web")).Code);
        var (ci, plain) = (
            (await RunAsync("s3 key new ci --publish web --on n2 --json")).Json,
            (await RunAsync("s3 key new plain --json")).Json
        );
        Assert.Equal(ExitCode.Refused, (await RunAsync("s3 key new ci")).Code);
        using AmazonS3Client builder = Connect(ci, 2),
            elsewhere = Connect(ci, 3),
            other = Connect(plain, 3);

        Assert.Contains(
            "crux s3 key share ci",
            (await Assert.ThrowsAsync<AmazonS3Exception>(() => elsewhere.PutBucketAsync("builds", Cancel))).Message,
            StringComparison.Ordinal
        );
        await RunAsync("s3 key share ci --on n3");
        await elsewhere.PutBucketAsync("builds", Cancel);
        Assert.Matches(@"ci +CRUX\w+ +read, write +web +n2, n3", (await RunAsync("s3 key ls")).Out);
        var stored = await _flock[1].GetSystem<IGroupInfo>().ListAsync("", Cancel);
        Assert.DoesNotContain(stored.Entries, entry =>
            Encoding
                .Latin1.GetString(entry.Value.Span)
                .Contains($"{ci.GetProperty("secretKey")}", StringComparison.Ordinal)
        );

        await PublishAsync(builder, other);
        (_environment["AWS_ACCESS_KEY_ID"], _environment["AWS_SECRET_ACCESS_KEY"]) = (
            $"{ci.GetProperty("accessKey")}",
            $"{ci.GetProperty("secretKey")}"
        );
        _environment["AWS_ENDPOINT_URL"] = $"{ci.GetProperty("endpoint")}";
        await FetchAsync();
        await RemoveAsync();
        await RaceAsync(builder);

        await RunAsync("s3 key rm ci");
        Assert.Equal(
            "InvalidAccessKeyId",
            (await Assert.ThrowsAsync<AmazonS3Exception>(() => builder.ListBucketsAsync(Cancel))).ErrorCode
        );
    }

    [Fact]
    public void A_delegation_counts_only_for_its_key_and_its_apis_and_while_its_signer_is_an_operator()
    {
        using OperatorKey delegated = OperatorKey.Create(),
            stranger = OperatorKey.Create();
        string? ProblemOf(OperatorKey grantor, OperatorKey signer, string api, string flockId = "a/b")
        {
            var delegation = new Delegation { PublicKey = ByteString.CopyFrom(delegated.PublicKey), Apis = { "web" } };
            var record = new MusterRecord
            {
                Api = api,
                Delegation = ByteString.CopyFrom(
                    SignedDocument.Sign(grantor.Signer, MusterRules.DelegationKind, "a/b", delegation.ToByteArray())
                ),
            };
            Assert.True(
                SignedDocument.TryRead(
                    SignedDocument.Sign(signer.Signer, MusterRules.Kind, flockId, record.ToByteArray()),
                    out var document
                )
            );
            return MusterRules.FindProblem(document, record, "a/b", id =>
                id == OperatorRoster.KeyOf(_flock.Key.PublicKey) ? OperatorRole.Operate : OperatorRole.None
            );
        }

        Assert.Null(ProblemOf(_flock.Key, delegated, "web"));
        Assert.All(
            [
                ProblemOf(_flock.Key, delegated, "db"),
                ProblemOf(_flock.Key, stranger, "web"),
                ProblemOf(stranger, delegated, "web"),
                ProblemOf(_flock.Key, delegated, "web", "a/c"),
            ],
            Assert.NotNull
        );
    }

    private static string Script(string instance) => $"#!/bin/sh\necho {instance}\n";

    private static string SumOf(string instance) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Script(instance))));

    private static async Task UploadAsync(AmazonS3Client client, string instance, string? content = null) =>
        await client.PutObjectAsync(
            new()
            {
                BucketName = "builds",
                Key = $"{instance}/run",
                ContentBody = content ?? Script(instance),
                Metadata = { ["crux-instance"] = instance },
            },
            Cancel
        );

    private async Task PublishAsync(AmazonS3Client builder, AmazonS3Client other)
    {
        foreach (var instance in new[] { "web_1", "web_2", "web_3", "web_3", "db_1" })
            await UploadAsync(builder, instance);
        await UploadAsync(other, "web_4");
        var files = (await RunAsync("files ls")).Out;
        foreach (
            var (instance, content) in new[]
            {
                ("web_1", Script("changed")),
                ("web_5", "no program"),
                ("no name", Script("a")),
            }
        )
            Assert.Equal(
                "InvalidArgument",
                (await Assert.ThrowsAsync<AmazonS3Exception>(() => UploadAsync(builder, instance, content))).ErrorCode
            );
        Assert.Equal(files, (await RunAsync("files ls")).Out);

        Assert.Equal("web_3", await FindAsync("web"));
        Assert.Contains(
            "crux muster approve db_1",
            (await Assert.ThrowsAsync<Failure>(() => FindAsync("db"))).Message,
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "Approved db_1 from s3:ci",
            (await RunAsync("muster approve db_1")).Out,
            StringComparison.Ordinal
        );
        Assert.Equal("db_1", await FindAsync("db"));
    }

    // Several uploads pass the first check of their condition, and all but one fail when they are committed.
    private async Task RaceAsync(AmazonS3Client builder)
    {
        string[] instances = ["race1_1", "race2_1", "race3_1"];
        var problems = await Task.WhenAll(
            instances.Select(async instance =>
                await Record.ExceptionAsync(() =>
                    builder.PutObjectAsync(
                        new()
                        {
                            BucketName = "builds",
                            Key = "race/run",
                            ContentBody = Script(instance),
                            IfNoneMatch = "*",
                            Metadata = { ["crux-instance"] = instance },
                        },
                        Cancel
                    )
                )
            )
        );

        var muster = (await RunAsync("muster")).Out;
        Assert.Single(problems, problem => problem is null);
        Assert.Equal(
            problems.Select(problem => problem is null),
            instances.Select(instance => muster.Contains(instance, StringComparison.Ordinal))
        );
    }

    private async Task FetchAsync()
    {
        Assert.Contains(
            $"has the checksum sha256:{SumOf("web_1")}",
            (await RunAsync($"files fetch s3://builds/web_1/run --sha256 {SumOf("x")}")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "404",
            (await RunAsync($"files fetch s3://builds/missing --sha256 {SumOf("x")}")).Error,
            StringComparison.Ordinal
        );
        Assert.Equal(
            $"sha256:{SumOf("web_1")}\n",
            (await RunAsync($"files fetch s3://builds/web_1/run --sha256 {SumOf("web_1")} --on all")).Out
        );
        Assert.StartsWith(
            "db_1 is already published with these bytes",
            (await RunAsync($"publish s3://builds/db_1/run --sha256 {SumOf("db_1")} --as db_1")).Out,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "belongs to the object s3://builds/web_1/run",
            (await RunAsync($"files rm {SumOf("web_1")}")).Error,
            StringComparison.Ordinal
        );
    }

    private async Task RemoveAsync()
    {
        _flock[1]
            .GetSystem<MusterSystem>()
            .KeepInstances(_ => Task.FromResult<IEnumerable<InstanceUse>>([new("web_1", "the list shop")]));
        Assert.Contains("the list shop needs it", (await RunAsync("muster rm web_1")).Error, StringComparison.Ordinal);
        Assert.Equal(
            """["web_2"]""",
            (await RunAsync("muster keep 1 --api web --json")).Json.GetProperty("removed").GetRawText()
        );
        Assert.Contains(
            "The retention rule removed web_3.",
            (await RunAsync("muster approve web_4")).Out,
            StringComparison.Ordinal
        );

        var archive = (await RunAsync("muster --api db --json")).Json.GetProperty("records")[0].GetProperty("checksum");
        Assert.Contains(
            "belongs to the published version db_1",
            (await RunAsync($"files rm {archive}")).Error,
            StringComparison.Ordinal
        );
        Assert.Equal(
            (ExitCode.Ok, ExitCode.No),
            ((await RunAsync("muster rm db_1")).Code, (await RunAsync("muster rm db_1")).Code)
        );
        Assert.Equal(ExitCode.Ok, (await RunAsync($"files rm {archive}")).Code);
    }

    private AmazonS3Client Connect(JsonElement key, int node) =>
        new(
            $"{key.GetProperty("accessKey")}",
            $"{key.GetProperty("secretKey")}",
            new AmazonS3Config
            {
                ServiceURL = $"http://{_flock[node].Address.ToIPAddress()}:23900",
                AuthenticationRegion = "us-east-1",
                ForcePathStyle = true,
            }
        );

    private Task<Transcript> RunAsync(string line) =>
        Transcript.OfAsync([.. line.Split(' '), "--socket", _flock[1].SocketPath, "--timeout", "1m"], _environment);

    private async Task<string?> FindAsync(string api)
    {
        using var node = await NodeConnection.OpenAsync(_flock[1].SocketPath, TimeSpan.FromMinutes(1), Cancel);
        return (await MusterLookup.FindAsync(node, _flock.KeyPath, api, Cancel))?.Instance;
    }
}
