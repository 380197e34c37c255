using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Crux.Contracts.Files;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Containers;

/// <summary>The configuration of an OCI image. Its checksum is the image's id, and covers the content of all layers.</summary>
public sealed class ImageConfig
{
    /// <summary>A larger configuration or manifest, or an image with more layers, is refused.</summary>
    public const int MaxBytes = 4 << 20,
        MaxLayers = 128;

    /// <summary>Higher ports of an image that exposes more are left out.</summary>
    private const int MaxExposedPorts = 64;

    private ImageConfig(JsonNode? json)
    {
        if ((string?)json?["os"] is var system && system != "linux")
            throw new InvalidDataException($"It is an image for {system ?? "no operating system"}, not for Linux.");
        var run = Run = json!["config"];
        (Entrypoint, Command, Environment) = (
            Strings(run?[nameof(Entrypoint)]),
            Strings(run?["Cmd"]),
            Strings(run?["Env"])
        );
        (User, Directory, StopSignal) = (
            (string?)run?[nameof(User)] ?? "",
            "/" + ((string?)run?["WorkingDir"])?.TrimStart('/'),
            SignalNames.NumberOf((string?)run?[nameof(StopSignal)] ?? "")
        );
        (Arch, Layers) = (
            ArchOf((string?)json["architecture"] ?? ""),
            [.. Strings(json["rootfs"]?["diff_ids"]).Select(Checksum.Parse)]
        );
        var exposed = (run?[nameof(ExposedPorts)] as JsonObject ?? []).Select(port => TcpPortOf(port.Key));
        ExposedPorts = [.. exposed.Where(port => port > 0).Distinct().Order().Take(MaxExposedPorts)];
        if (Layers.Count is 0 or > MaxLayers)
            throw new InvalidDataException($"It has {Layers.Count} layers, and needs from 1 to {MaxLayers}.");
    }

    /// <summary>The processor, spelled like a node's attribute <c>arch</c>.</summary>
    public string Arch { get; }

    /// <summary>The checksums of the uncompressed layers, lowest first.</summary>
    public IReadOnlyList<Checksum> Layers { get; }

    /// <summary>The TCP ports of its <c>EXPOSE</c> lines, in ascending order. An entry that is malformed is left out.</summary>
    public IReadOnlyList<int> ExposedPorts { get; }

    /// <summary>Its <c>config</c> object, for what is read only on demand.</summary>
    internal JsonNode? Run { get; }

    internal IReadOnlyList<string> Entrypoint { get; }

    internal IReadOnlyList<string> Command { get; }

    internal IReadOnlyList<string> Environment { get; }

    internal string User { get; }

    internal string Directory { get; }

    /// <summary>0 if the image names none.</summary>
    internal int StopSignal { get; }

    /// <summary>Reads the rest of a seekable stream.</summary>
    /// <exception cref="InvalidDataException">It is not the configuration of a Linux image.</exception>
    public static ImageConfig Read(Stream json)
    {
        try
        {
            return json.Length <= MaxBytes
                ? new(JsonNode.Parse(json))
                : throw new InvalidDataException($"Its configuration is larger than {MaxBytes >> 20} MiB.");
        }
        catch (Exception problem)
            when (problem is JsonException or InvalidOperationException or FormatException or ArgumentException)
        {
            throw new InvalidDataException($"Its configuration is malformed: {problem.Message}");
        }
    }

    /// <summary>A node's <c>arch</c> for an architecture as images name it.</summary>
    public static string ArchOf(string architecture) =>
        architecture switch
        {
            "amd64" => "x64",
            "386" => "x86",
            _ => architecture,
        };

    internal static string[] Strings(JsonNode? array) =>
        [.. array?.AsArray().Select(item => (string?)item ?? "") ?? []];

    // 0 unless the text is like "80/tcp" or "80".
    private static int TcpPortOf(string text)
    {
        var number = text.EndsWith("/tcp", StringComparison.OrdinalIgnoreCase) ? text[..^"/tcp".Length] : text;
        return ushort.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : 0;
    }
}
