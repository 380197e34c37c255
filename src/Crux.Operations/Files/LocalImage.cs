using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Crux.Contracts.Files;
using Crux.Intent.Lists;
using Crux.Intent.Muster;
using Crux.Launcher.Containers;
using Crux.Pastiche;

namespace Crux.Operations.Files;

/// <summary>A verified container image on the operator's machine, ready to be put into pastiche.</summary>
public sealed class LocalImage : IDisposable
{
    private readonly DirectoryInfo _temporary = Directory.CreateTempSubdirectory("crux-image-");
    private readonly List<Upload> _files = [];

    /// <summary>The fields of a muster record that the image decides.</summary>
    public MusterRecord Record { get; private set; } = new();

    /// <summary>Its configuration, as JSON.</summary>
    public byte[] Config { get; private set; } = [];

    /// <summary>Whether <c>crux publish</c> takes this for an image.</summary>
    public static bool Is(string source) =>
        IsReference(source) || File.Exists(Path.Join(source, "oci-layout")) || ImageArchive.Is(source);

    public static bool IsReference(string source) => source.StartsWith(Skopeo.Scheme, StringComparison.Ordinal);

    /// <summary>Whether an exception of this folder's classes says what is wrong with an image.</summary>
    public static bool IsFault(Exception problem) =>
        problem is InvalidDataException or IOException or UnauthorizedAccessException;

    /// <summary>A record without layers.</summary>
    /// <param name="arch">The architecture that it must have; null for any.</param>
    public static (MusterRecord Record, ImageConfig Config) Describe(byte[] json, string? arch)
    {
        using var stream = new MemoryStream(json);
        var config = ImageConfig.Read(stream);
        if (arch is not null && ImageConfig.ArchOf(arch) != config.Arch)
            throw new InvalidDataException($"It is built for {config.Arch}, not for {arch}.");
        var record = new MusterRecord
        {
            Checksum = Checksum.FromHash(SHA256.HashData(json)).ToString(),
            Exec = ListFormat.ImageExec,
            Arch = config.Arch,
            Volumes = { VolumesOf(json) },
        };
        return (record, config);
    }

    public async Task LoadAsync(
        string source,
        string? arch,
        IProgressDisplay progress,
        CancellationToken cancellationToken
    )
    {
        if (IsReference(source))
        {
            await new Skopeo(source, arch, progress).CopyAsync(_temporary, cancellationToken);
            source = _temporary.FullName;
        }
        if (!Directory.Exists(source) && !ImageArchive.Is(source))
            throw new InvalidDataException(
                File.Exists(source)
                    ? "It is neither an OCI layout nor an archive of 'docker save'."
                    : "There is no such file."
            );
        var extracted = Directory.Exists(source)
            ? null
            : await ImageArchive.ExtractAsync(source, _temporary.FullName, cancellationToken);
        var (configPath, layers) = new ImageIndex(
            name => extracted is null ? Path.Join(source, name) : extracted.GetValueOrDefault(name),
            arch
        ).Find();
        Config = await File.ReadAllBytesAsync(configPath, cancellationToken);
        (Record, var config) = Describe(Config, arch);
        if (layers.Count != config.Layers.Count)
            throw new InvalidDataException(
                $"Its manifest names {layers.Count} layers, and its configuration {config.Layers.Count}."
            );
        var bytesLeft = LayerContent.MaxImageBytes;
        foreach (var (index, path) in layers.Index())
        {
            progress.Show($"Verifying layer {index + 1} of {layers.Count}");
            await using var layer = File.OpenRead(path);
            bytesLeft -= LayerContent.CopyTo(layer, Stream.Null, config.Layers[index], bytesLeft, cancellationToken);
        }
        foreach (var path in layers.Append(configPath))
            _files.Add(await Upload.OfFileAsync(path, progress, cancellationToken));
        Record.Files.AddRange(_files.SkipLast(1).Select(file => file.Checksum.ToString()));
        Record.SizeBytes = _files.Sum(file => file.SizeBytes);
    }

    /// <summary>Sends the files that the node lacks. Returns the nodes that hold any of them.</summary>
    public async Task<IReadOnlyList<string>> SendAsync(
        Session session,
        NodeConnection node,
        IProgressDisplay progress,
        CancellationToken cancellationToken
    )
    {
        var holders = new SortedSet<string>(NaturalOrder.Instance);
        foreach (var file in _files)
            holders.UnionWith(
                await file.SendAsync(session, node, FileMarks.None, progress, cancellationToken, isPrivate: true)
            );
        return [.. holders];
    }

    public void Dispose()
    {
        _files.ForEach(file => file.Dispose());
        _temporary.Delete(recursive: true);
    }

    // Only those that a line of a list can name.
    private static IEnumerable<string> VolumesOf(byte[] json) =>
        JsonNode.Parse(json)?["config"] is JsonObject run && run["Volumes"] is JsonObject volumes
            ? volumes
                .Select(volume => volume.Key.TrimEnd('/'))
                .Where(path =>
                    path is ['/', _, ..] && !path.Contains('$', StringComparison.Ordinal) && !path.Any(char.IsControl)
                )
                .Order(StringComparer.Ordinal)
            : [];
}
