using System.Diagnostics;

namespace Crux.Pastiche.Tests.S3;

/// <summary>Each program uploads a tree with a multipart file, an empty file and an odd name, copies, downloads and deletes it.</summary>
public sealed class ClientProgramTests(S3Flock flock) : IClassFixture<S3Flock>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public Task Awscli_works_over_tls() =>
        RunAsync(
            "awscli",
            $$"""
            s3() { /usr/bin/aws --endpoint-url {{flock.UrlOf(2)}} --ca-bundle '{{flock.CertificatePath}}' s3 "$@"; }
            s3 mb s3://awscli
            s3 sync in s3://awscli/a
            s3 mv --recursive s3://awscli/a s3://awscli/b
            s3 sync s3://awscli/b out
            s3 rb --force s3://awscli
            """
        );

    [Fact]
    public Task Rclone_works() =>
        RunAsync(
            "rclone",
            $"""
            export RCLONE_S3_PROVIDER=Other RCLONE_S3_ENDPOINT={flock.UrlOf(
                1
            )} RCLONE_S3_UPLOAD_CUTOFF=5M RCLONE_RETRIES=1
            export RCLONE_S3_ACCESS_KEY_ID=$AWS_ACCESS_KEY_ID RCLONE_S3_SECRET_ACCESS_KEY=$AWS_SECRET_ACCESS_KEY
            rclone copy in :s3:rclone/a
            rclone move :s3:rclone/a :s3:rclone/b
            rclone check in :s3:rclone/b
            rclone copy :s3:rclone/b out
            rclone purge :s3:rclone
            """
        );

    [Fact]
    public Task S3cmd_works() =>
        RunAsync(
            "s3cmd",
            $"""
            host={new Uri(flock.UrlOf(1)).Authority}
            printf '%s\n' '[default]' "access_key=$AWS_ACCESS_KEY_ID" "secret_key=$AWS_SECRET_ACCESS_KEY" host_base=$host host_bucket=$host use_https=False multipart_chunk_size_mb=5 >.s3cfg
            s3cmd mb s3://s3cmd
            s3cmd sync in/ s3://s3cmd/a/
            s3cmd mv --recursive s3://s3cmd/a/ s3://s3cmd/b/
            s3cmd sync s3://s3cmd/b/ out/
            s3cmd rb --recursive --force s3://s3cmd
            """
        );

    private async Task RunAsync(string bucket, string script)
    {
        var home = Directory
            .CreateDirectory(Path.Join(flock.Nodes.Folder, bucket, "in", "sub"))
            .Parent!.Parent!.FullName;
        foreach (
            var (name, sizeBytes) in new[] { ("large", 9_000_000), ("empty", 0), ("sub/a b+c%20&ü=(1)~*.txt", 1000) }
        )
            File.WriteAllBytes(Path.Join(home, "in", name), FileFlock.Content(bucket[0], sizeBytes));
        var start = new ProcessStartInfo("sh", ["-ec", $"exec 2>&1\n{script}\ndiff -r in out"])
        {
            WorkingDirectory = home,
            RedirectStandardOutput = true,
        };
        // The programs get no profile, proxy or credentials of this machine, and ask no metadata service.
        start.Environment.Clear();
        foreach (
            var (name, value) in new[]
            {
                ("PATH", Environment.GetEnvironmentVariable("PATH")),
                ("HOME", home),
                ("LANG", "C.UTF-8"),
                ("AWS_EC2_METADATA_DISABLED", "true"),
                ("AWS_DEFAULT_REGION", "us-east-1"),
                ("AWS_ACCESS_KEY_ID", flock.AccessKey),
                ("AWS_SECRET_ACCESS_KEY", flock.SecretKey),
            }
        )
            start.Environment[name] = value;

        using var process = Process.Start(start)!;
        using var ending = new Lease(() => process.Kill(entireProcessTree: true));
        var output = await process.StandardOutput.ReadToEndAsync(Cancel).WaitAsync(TimeSpan.FromMinutes(3), Cancel);
        await process.WaitForExitAsync(Cancel);

        Assert.True(process.ExitCode == 0, output);
        using var client = flock.Client();
        Assert.DoesNotContain((await client.ListBucketsAsync(Cancel)).Buckets ?? [], it => it.BucketName == bucket);
    }
}
