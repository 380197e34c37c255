using Crux.Placement.Muster;

namespace Crux.Placement.Lists;

/// <summary>How a list is signed.</summary>
public static class ListFormat
{
    /// <summary>The kind of its signed document.</summary>
    public const string Kind = "list";

    /// <summary>The kind of a signed <see cref="UpdateBody"/>.</summary>
    public const string UpdateKind = "update";

    /// <summary>The value of <see cref="ListBody.Version"/> and <see cref="UpdateBody.Version"/>.</summary>
    public const uint Version = 1;

    /// <summary>The program of a muster record or an artifact that is an OCI image.</summary>
    public const string ImageExec = "(container image)";

    /// <summary>What a list says of a published program.</summary>
    public static ListArtifact ArtifactOf(MusterRecord record) =>
        new() { Instance = record.Instance, Checksum = record.Checksum, Exec = record.Exec, Function = record.Function, SelfRegistering = record.SelfRegistering, Arch = record.Arch, Layers = { record.Files } };
}
