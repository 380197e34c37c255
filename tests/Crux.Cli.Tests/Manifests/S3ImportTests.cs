using System.Text;
using Crux.Daemon;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Operations.Files;

namespace Crux.Cli.Tests.Manifests;

public sealed class S3ImportTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_manifest_is_imported_from_an_S3_server()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        await using var flock = new SystemsFlock([
            .. OperatorShell.Systems,
            .. BuiltInSystems.List.Where(system => system.Name is "pastiche" or "muster" or "s3"),
        ])
        {
            Configure = (_, options) => options.S3.Listen = $"{options.Address}:23900",
        };
        await flock.StartAsync(1);
        await flock.SealAsync();
        var crux = new OperatorShell(flock);
        await crux.RunAsync("manifest set shop4 copies=1");
        var key = (await crux.RunAsync("s3 key new config --json")).Json;
        crux.Variables["AWS_ENDPOINT_URL"] = Assert.IsType<string>(key.GetProperty("endpoint").GetString());
        await crux.RunAsync(
            "manifest import shop4 s3://config/prod/shop.env",
            "needs AWS_ACCESS_KEY_ID",
            ExitCode.Usage
        );
        (crux.Variables["AWS_ACCESS_KEY_ID"], crux.Variables["AWS_SECRET_ACCESS_KEY"]) = (
            $"{key.GetProperty("accessKey")}",
            $"{key.GetProperty("secretKey")}"
        );
        using var s3 = S3Input.Connect(crux.Variables.GetValueOrDefault, endpoint: null);
        await s3.PutBucketAsync("config", Cancel);
        await s3.PutObjectAsync(
            new()
            {
                BucketName = "config",
                Key = "prod/shop.env",
                InputStream = new MemoryStream(Encoding.Unicode.GetBytes("\uFEFFexport copies=007\r\n")),
            },
            Cancel
        );

        await crux.RunAsync("manifest import shop4 s3://config/prod/shop.env", "~ copies = 007 (was 1)");
        await crux.RunAsync("manifest import shop4 s3://config/prod/none.env", "can't be read", ExitCode.Refused);
    }
}
