using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Crux.Contracts.Files;
using Crux.Launcher.Containers;

namespace Crux.Operations.Files;

/// <summary>Finds the files of one image in an OCI layout, in the output of <c>docker save</c>, or in that of skopeo.</summary>
/// <param name="pathOf">The path on this machine of a name inside it.</param>
internal sealed class ImageIndex(Func<string, string?> pathOf, string? arch)
{
    /// <summary>Indexes that are nested deeper, or have more entries in all, are refused.</summary>
    private const int MaxNesting = 8,
        MaxEntries = 1_000;

    private static readonly string[] ConfigTypes =
    [
        "application/vnd.oci.image.config.v1+json",
        "application/vnd.docker.container.image.v1+json",
    ];

    private readonly List<IndexedImage> _images = [];
    private int _entries;

    /// <exception cref="InvalidDataException">It is malformed or incomplete, or has several images.</exception>
    public (string Config, List<string> Layers) Find()
    {
        try
        {
            // For an image without a tag, Docker 25 writes an index without entries.
            if (
                File.Exists(pathOf("index.json"))
                && Parse(Locate("index.json"))["manifests"] is JsonArray { Count: > 0 } entries
            )
                return Choose(entries);
            return Parse(Locate("manifest.json")) switch
            {
                JsonArray and [{ } one] => (
                    Locate((string)Field(one, "Config")!),
                    [.. Field(one, "Layers").AsArray().Select(name => Locate((string?)name ?? ""))]
                ),
                JsonArray saved => throw new InvalidDataException(
                    $"It holds {saved.Count} images. {ImageChoice.SaveOne}"
                ),
                var index when index["manifests"] is JsonArray platforms => Choose(platforms),
                var manifest => (
                    Verified(Field(manifest, "config")),
                    [.. Field(manifest, "layers").AsArray().Select(Blob)]
                ),
            };
        }
        catch (Exception problem)
            when (problem is JsonException or InvalidOperationException or FormatException or ArgumentException)
        {
            throw new InvalidDataException($"Its manifest is malformed: {problem.Message}");
        }
    }

    private static JsonNode Field(JsonNode? json, string name) =>
        json?[name] ?? throw new FormatException($"'{name}' is missing.");

    private static Checksum DigestOf(JsonNode? descriptor) => Checksum.Parse((string)Field(descriptor, "digest")!);

    private static byte[] Read(string path) =>
        new FileInfo(path).Length <= ImageConfig.MaxBytes
            ? File.ReadAllBytes(path)
            : throw new FormatException($"It is larger than {ImageConfig.MaxBytes >> 20} MiB.");

    private static JsonNode Parse(string path) =>
        JsonNode.Parse(Read(path)) ?? throw new FormatException("It is empty.");

    // BuildKit marks an attestation by its platform and its type. Docker 29 lists it in index.json with neither, and names its subject.
    private static bool IsAttachment(JsonNode entry) =>
        (string?)entry["platform"]?["os"] == "unknown"
        || (string?)entry["annotations"]?["vnd.docker.reference.type"] == "attestation-manifest"
        || entry["annotations"]?["io.containerd.manifest.subject"] is not null;

    private static bool IsArtifact(JsonNode manifest) =>
        manifest["config"] is null
        || ((string?)manifest["config"]!["mediaType"] is { } type && !ConfigTypes.Contains(type));

    private static string TagOf(JsonNode? entry) =>
        (string?)(
            entry?["annotations"]?["io.containerd.image.name"]
            ?? entry?["annotations"]?["org.opencontainers.image.ref.name"]
        ) ?? "";

    private (string Config, List<string> Layers) Choose(JsonArray entries)
    {
        foreach (var entry in entries)
            Visit(entry, TagOf(entry), depth: 0);
        return ImageChoice.Choose(_images, arch, RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant());
    }

    // 'docker save' keeps the registry's whole index, and only the blobs of the platforms that were pulled.
    private void Visit(JsonNode? entry, string tag, int depth)
    {
        if (depth > MaxNesting || ++_entries > MaxEntries)
            throw new InvalidDataException(
                $"Its indexes have more than {MaxNesting} levels or {MaxEntries} entries. {ImageChoice.SaveOne}"
            );
        if (entry is null || IsAttachment(entry))
            return;
        if (FindBlob(entry) is null)
        {
            _images.Add(
                new($"{DigestOf(entry)}", tag, ImagePlatform.Of(entry["platform"]), null)
                {
                    Absence = $"lacks its manifest {DigestOf(entry)}",
                }
            );
            return;
        }
        var manifest = Parse(Verified(entry));
        if (manifest["manifests"] is JsonArray inner)
        {
            foreach (var child in inner)
                Visit(child, tag, depth + 1);
        }
        else if (!IsArtifact(manifest))
        {
            AddImage(manifest, entry["platform"], tag);
        }
    }

    private void AddImage(JsonNode manifest, JsonNode? named, string tag)
    {
        var (config, layers) = (Field(manifest, "config"), Field(manifest, "layers").AsArray());
        var hasConfig = FindBlob(config) is not null;
        var platform = ImagePlatform.Of(named, hasConfig ? Parse(Verified(config)) : null);
        // The configuration of a signature or an attestation names no system.
        if (hasConfig && platform.System is "" or "unknown")
            return;
        var image = new IndexedImage($"{DigestOf(config)}", tag, platform, null);
        _images.Add(
            layers.Prepend(config).FirstOrDefault(blob => FindBlob(blob) is null) is { } absent
                ? image with
                {
                    Absence = $"lacks its file {DigestOf(absent)}",
                }
                : image with
                {
                    Files = (Blob(config), [.. layers.Select(Blob)]),
                }
        );
    }

    private string Locate(string name) =>
        pathOf(ImageArchive.NameOf(name)) is { } path && File.Exists(path)
            ? path
            : throw new InvalidDataException($"It has no file {name}.");

    private string? FindBlob(JsonNode? descriptor)
    {
        var hex = DigestOf(descriptor).Hex;
        return new[] { pathOf(hex), pathOf($"blobs/sha256/{hex}") }.FirstOrDefault(File.Exists);
    }

    private string Blob(JsonNode? descriptor) =>
        FindBlob(descriptor) ?? Locate($"blobs/sha256/{DigestOf(descriptor).Hex}");

    private string Verified(JsonNode? descriptor) =>
        Blob(descriptor) is var path && Checksum.FromHash(SHA256.HashData(Read(path))) == DigestOf(descriptor)
            ? path
            : throw new InvalidDataException(
                $"The content of {DigestOf(descriptor)} has another digest. Build or fetch the image again."
            );
}
