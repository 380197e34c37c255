using System.Formats.Tar;
using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace Crux.System.Tests.Lab;

/// <summary>Builds an OCI layout whose lowest layer has Debian's static busybox and a user <c>app</c>.</summary>
internal sealed class TestImage
{
    private const string MediaType = "application/vnd.oci.image.";

    /// <param name="run">The JSON of the image's <c>config</c> object.</param>
    /// <param name="layers">The entries of each further layer, as <see cref="Tar"/> takes them.</param>
    /// <param name="topLayer">A tar archive that another program has written.</param>
    public TestImage(string folder, string run, string[][] layers, string? architecture = null, byte[]? topLayer = null)
    {
        Folder = Directory.CreateDirectory(Path.Combine(folder, "blobs", "sha256")).Parent!.Parent!.FullName;
        var tars = layers
            .Prepend([
                "bin/busybox < /bin/busybox",
                "bin/sh -> busybox",
                "etc/passwd = root:x:0:0::/:/bin/sh\napp:x:70:71::/var/app:/bin/sh",
                "etc/group = app:x:71:",
            ])
            .Select(Tar)
            .ToList();
        if (topLayer is not null)
            tars.Add(topLayer);
        var config = new JsonObject
        {
            ["architecture"] = architecture
                ?? (RuntimeInformation.OSArchitecture == Architecture.X64 ? "amd64" : "arm64"),
            ["os"] = "linux",
            ["config"] = JsonNode.Parse(run),
            ["rootfs"] = new JsonObject
            {
                ["type"] = "layers",
                ["diff_ids"] = new JsonArray([.. tars.Select(tar => (JsonNode)DigestOf(tar))]),
            },
        };
        var manifest = Add(
            "manifest.v1+json",
            Encoding.UTF8.GetBytes(
                new JsonObject
                {
                    ["schemaVersion"] = 2,
                    ["mediaType"] = MediaType + "manifest.v1+json",
                    ["config"] = Add("config.v1+json", Encoding.UTF8.GetBytes(config.ToJsonString())),
                    ["layers"] = new JsonArray([.. tars.Select(tar => Add("layer.v1.tar+gzip", Zip(tar)))]),
                }.ToJsonString()
            )
        );
        Digest = (string)manifest["digest"]!;
        Files.RemoveAt(Files.Count - 1);
        File.WriteAllText(
            Path.Combine(folder, "index.json"),
            new JsonObject { ["schemaVersion"] = 2, ["manifests"] = new JsonArray(manifest) }.ToJsonString()
        );
        File.WriteAllText(Path.Combine(folder, "oci-layout"), """{"imageLayoutVersion":"1.0.0"}""");
    }

    public string Folder { get; }

    /// <summary>That of its manifest.</summary>
    public string Digest { get; }

    /// <summary>The paths of its configuration and its layers.</summary>
    public List<string> Files { get; } = [];

    public string Id => $"sha256:{Path.GetFileName(Files[0])}";

    /// <param name="entries"><c>NAME/</c>, <c>NAME</c>, <c>NAME = TEXT</c>, <c>NAME &lt; FILE</c>, <c>NAME -> TARGET</c>, or for a hard link <c>NAME => TARGET</c>.</param>
    public static byte[] Tar(params string[] entries)
    {
        using var tar = new MemoryStream();
        using (var writer = new TarWriter(tar))
        {
            foreach (var words in entries.Select(entry => entry.Split(' ', 3)))
            {
                PaxTarEntry entry = words switch
                {
                    [var name, "->" or "=>", var target] => new(
                        words[1] == "->" ? TarEntryType.SymbolicLink : TarEntryType.HardLink,
                        name
                    )
                    {
                        LinkName = target,
                    },
                    [var name, var kind, var text] => new(TarEntryType.RegularFile, name)
                    {
                        DataStream = new MemoryStream(
                            kind == "<" ? File.ReadAllBytes(text) : Encoding.UTF8.GetBytes(text + "\n")
                        ),
                    },
                    _ => new(words[0].EndsWith('/') ? TarEntryType.Directory : TarEntryType.RegularFile, words[0]),
                };
                entry.Mode = (UnixFileMode)Convert.ToInt32("755", 8);
                // The same entries give the same layer.
                entry.ModificationTime = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);
                writer.WriteEntry(entry);
            }
        }
        return tar.ToArray();
    }

    /// <summary>A layer with the folder for temporary files, and with folders that belong to a user.</summary>
    public static byte[] Folders(int user, params string[] owned)
    {
        using var tar = new MemoryStream();
        using (var writer = new TarWriter(tar))
        {
            writer.WriteEntry(Folder("tmp", "1777", owner: 0));
            foreach (var name in owned)
                writer.WriteEntry(Folder(name, "755", user));
        }
        return tar.ToArray();

        static PaxTarEntry Folder(string name, string mode, int owner) =>
            new(TarEntryType.Directory, name)
            {
                Mode = (UnixFileMode)Convert.ToInt32(mode, 8),
                Uid = owner,
                Gid = owner,
                ModificationTime = DateTimeOffset.UnixEpoch,
            };
    }

    private static string DigestOf(byte[] bytes) => $"sha256:{Convert.ToHexStringLower(SHA256.HashData(bytes))}";

    private static byte[] Zip(byte[] bytes)
    {
        using var zipped = new MemoryStream();
        using (var zip = new GZipStream(zipped, CompressionLevel.Fastest))
            zip.Write(bytes);
        return zipped.ToArray();
    }

    private JsonObject Add(string type, byte[] bytes)
    {
        Files.Add(Path.Combine(Folder, "blobs", DigestOf(bytes).Replace(':', '/')));
        File.WriteAllBytes(Files[^1], bytes);
        return new()
        {
            ["mediaType"] = MediaType + type,
            ["digest"] = DigestOf(bytes),
            ["size"] = bytes.Length,
        };
    }
}
