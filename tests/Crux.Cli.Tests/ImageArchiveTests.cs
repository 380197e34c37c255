using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Crux.Cli.Text;
using Crux.Operations.Files;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests;

/// <summary>Archives in the shapes that containerd's exporter, and so <c>docker save</c>, gives them.</summary>
public sealed class ImageArchiveTests : IDisposable
{
    private static readonly string Own = RuntimeInformation.OSArchitecture == Architecture.X64 ? "amd64" : "arm64";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    private string Layout => Path.Join(_folder.FullName, "layout");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Attestations_and_signatures_are_not_images_however_they_are_marked()
    {
        var image = Image("app", Own);
        var unknown = Blob("""{"architecture":"unknown","os":"unknown"}""", "config");
        var (attestation, signature) = (Manifest(unknown), Manifest(Blob("{}", "config")));
        var artifact = Manifest(Blob("{}", "empty"));
        var referrer = Absent(1, null);
        referrer["annotations"] = new JsonObject { ["io.containerd.manifest.subject"] = image.Digest };
        var nested = Index(Index(Entry(image, null), Absent(2, "unknown/unknown"), attestation.DeepClone()));
        Assert.Equal(
            image.Id,
            await LoadAsync(
                null,
                Tagged(nested, "app:1"),
                Tagged(nested, "app:latest"),
                referrer,
                attestation,
                signature,
                artifact
            )
        );
    }

    [Fact]
    public async Task Only_platforms_whose_files_are_there_count_and_errors_name_them()
    {
        var (pulled, cut) = (Image("pulled", "s390x"), Image("cut", "riscv64"));
        File.Delete(cut.Files[^1]);
        var index = Tagged(
            Index(Absent(1, $"linux/{Own}"), Entry(cut, "linux/riscv64"), Entry(pulled, "linux/s390x")),
            "app:1"
        );
        Assert.Equal(pulled.Id, await LoadAsync(null, index));
        Assert.Matches(
            $"lacks its manifest .* It holds linux/s390x. Run 'docker pull --platform linux/{Own}'",
            await LoadAsync(Own, index)
        );
        Assert.Matches("for riscv64, but lacks its file .* It holds linux/s390x", await LoadAsync("riscv64", index));
        Assert.Equal("It has no image for Linux on ppc64le. It holds linux/s390x.", await LoadAsync("ppc64le", index));

        var (own, other) = (Image("own", Own), Image("other", Own));
        var variants = Tagged(
            Index(Entry(other, $"linux/{Own}/v9"), Entry(pulled, "linux/s390x"), Entry(own, $"linux/{Own}")),
            "app:1"
        );
        Assert.Equal(own.Id, await LoadAsync(null, variants));
        Assert.Equal(pulled.Id, await LoadAsync("s390x", variants));
        Assert.StartsWith(
            "It holds 2 images: db:1, app:1.",
            await LoadAsync(null, index, Tagged(Entry(own, null), "db:1")),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "It holds 2 images.",
            await LoadAsync(null, Entry(own, null), Entry(other, null)),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "8 levels",
            await LoadAsync(null, Enumerable.Range(0, 9).Aggregate(Entry(own, null), (inner, _) => Index(inner))),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("zstd")]
    [InlineData("zstd:chunked")]
    public async Task Layers_and_archives_may_be_compressed_with_zstd(string format)
    {
        Image("app", Own);
        await RunAsync(
            $"skopeo copy -q --dest-compress --dest-compress-format {format} oci:layout oci:converted; tar -C converted -c . | zstd -q >image.tar"
        );
        var heads = Directory
            .GetFiles(Path.Join(_folder.FullName, "converted/blobs/sha256"))
            .Select(path => File.ReadAllBytes(path)[0]);
        Assert.Equal(2, heads.Count(first => first == 0x28));
        Assert.StartsWith("sha256:", await LoadArchiveAsync(null), StringComparison.Ordinal);
    }

    private static JsonNode Tagged(JsonNode entry, string name)
    {
        var copy = entry.DeepClone();
        copy["annotations"] = new JsonObject { ["io.containerd.image.name"] = name };
        return copy;
    }

    private static JsonNode Entry(TestImage image, string? platform) => Entry(image.Digest, platform);

    private static JsonNode Absent(int number, string? platform) => Entry($"sha256:{number:D64}", platform);

    private static JsonNode Entry(string digest, string? platform)
    {
        JsonNode entry = new JsonObject { ["digest"] = digest };
        if (platform?.Split('/') is { } parts)
            entry["platform"] = new JsonObject
            {
                ["os"] = parts[0],
                ["architecture"] = parts[1],
                ["variant"] = parts.ElementAtOrDefault(2),
            };
        return entry;
    }

    private static string IndexText(JsonNode[] entries) =>
        new JsonObject
        {
            ["schemaVersion"] = 2,
            ["manifests"] = new JsonArray([.. entries.Select(entry => entry.DeepClone())]),
        }.ToJsonString();

    private TestImage Image(string name, string architecture) =>
        new(
            Layout,
            "{}",
            [
                [name],
            ],
            architecture
        );

    private JsonNode Index(params JsonNode[] entries) => Blob(IndexText(entries), "index");

    private JsonNode Manifest(JsonNode config) =>
        Blob(
            new JsonObject
            {
                ["config"] = config,
                ["layers"] = new JsonArray(Blob("statement", "layer")),
            }.ToJsonString(),
            "manifest"
        );

    private JsonNode Blob(string text, string kind)
    {
        var hex = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        File.WriteAllText(Path.Join(Layout, "blobs/sha256", hex), text);
        var entry = Entry($"sha256:{hex}", null);
        entry["mediaType"] = $"application/vnd.oci.image.{kind}.v1+json";
        return entry;
    }

    private async Task RunAsync(string script)
    {
        using var shell = Process.Start(
            new ProcessStartInfo("sh", ["-ec", script]) { WorkingDirectory = _folder.FullName }
        )!;
        await shell.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(0, shell.ExitCode);
    }

    /// <summary>The id of the image that is chosen, or the error.</summary>
    private async Task<string> LoadAsync(string? arch, params JsonNode[] entries)
    {
        await File.WriteAllTextAsync(
            Path.Join(Layout, "index.json"),
            IndexText(entries),
            TestContext.Current.CancellationToken
        );
        await RunAsync("tar -C layout -cf image.tar blobs index.json oci-layout");
        return await LoadArchiveAsync(arch);
    }

    private async Task<string> LoadArchiveAsync(string? arch)
    {
        using var progress = new ProgressLine(
            new Terminal
            {
                Out = TextWriter.Null,
                Error = TextWriter.Null,
                Variable = _ => null,
            }
        );
        using var image = new LocalImage();
        try
        {
            await image.LoadAsync(
                Path.Join(_folder.FullName, "image.tar"),
                arch,
                progress,
                TestContext.Current.CancellationToken
            );
            return image.Record.Checksum;
        }
        catch (InvalidDataException problem)
        {
            return problem.Message;
        }
    }
}
