using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Crux.Pastiche;
using Crux.Picket.Containers;

namespace Crux.Cli.Images;

/// <summary>Finds the files of one image in an OCI layout, in the output of <c>docker save</c>, or in that of skopeo.</summary>
/// <param name="pathOf">The path on this machine of a name inside it.</param>
internal sealed class ImageIndex(Func<string, string?> pathOf, string? arch)
{
    private const int MaxNesting = 4;
    private const string SaveOne = "Save only one image, with its tag.";

    /// <exception cref="InvalidDataException">It is malformed or incomplete, or has several images.</exception>
    public (string Config, List<string> Layers) Find()
    {
        try
        {
            var manifest = Parse(Locate(File.Exists(pathOf("index.json")) ? "index.json" : "manifest.json"));
            if (manifest is JsonArray saved)
                return saved is [{ } one] ? (Locate((string)Field(one, "Config")!), [.. Field(one, "Layers").AsArray().Select(name => Locate((string?)name ?? ""))]) : throw new InvalidDataException($"It holds {saved.Count} images. {SaveOne}");
            for (var depth = 0; depth < MaxNesting && manifest["manifests"] is JsonArray choices; depth++)
                manifest = Parse(Verified(Choose(choices)));
            return (Verified(Field(manifest, "config")), [.. Field(manifest, "layers").AsArray().Select(Blob)]);
        }
        catch (Exception problem) when (problem is JsonException or InvalidOperationException or FormatException or ArgumentException)
        {
            throw new InvalidDataException($"Its manifest is malformed: {problem.Message}");
        }
    }

    private static JsonNode Field(JsonNode? json, string name) => json?[name] ?? throw new FormatException($"'{name}' is missing.");

    private static Checksum DigestOf(JsonNode? descriptor) => Checksum.Parse((string)Field(descriptor, "digest")!);

    private static byte[] Read(string path) => new FileInfo(path).Length <= ImageConfig.MaxBytes ? File.ReadAllBytes(path) : throw new FormatException($"It is larger than {ImageConfig.MaxBytes >> 20} MiB.");

    private static JsonNode Parse(string path) => JsonNode.Parse(Read(path)) ?? throw new FormatException("It is empty.");

    private JsonNode? Choose(JsonArray choices)
    {
        var wanted = ImageConfig.ArchOf(arch ?? RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant());
        // Attestations have the operating system "unknown".
        var images = choices.Where(it => (string?)it?["platform"]?["os"] is null or "linux").DistinctBy(DigestOf).ToList();
        return (images.Count == 1 ? images : images.FindAll(it => ImageConfig.ArchOf((string?)it?["platform"]?["architecture"] ?? wanted) == wanted)) switch
        {
            [var one] => one,
            [] => throw new InvalidDataException($"It has no image for Linux on {wanted}."),
            var several => throw new InvalidDataException($"It holds {several.Count} images. {SaveOne}"),
        };
    }

    private string Locate(string name) => pathOf(ImageArchive.NameOf(name)) is { } path && File.Exists(path) ? path : throw new InvalidDataException($"It has no file {name}.");

    private string Blob(JsonNode? descriptor) => DigestOf(descriptor).Hex is var hex && File.Exists(pathOf(hex)) ? Locate(hex) : Locate($"blobs/sha256/{hex}");

    private string Verified(JsonNode? descriptor) => Blob(descriptor) is var path && Checksum.FromHash(SHA256.HashData(Read(path))) == DigestOf(descriptor)
        ? path
        : throw new InvalidDataException($"The content of {DigestOf(descriptor)} has another digest. Build or fetch the image again.");
}
