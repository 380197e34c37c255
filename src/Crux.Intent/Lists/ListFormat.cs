using Crux.Intent.Muster;

namespace Crux.Intent.Lists;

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

    /// <summary>That of a list with <see cref="ListBody.Confined"/>. A fulcrum that would ignore the field refuses the list.</summary>
    internal const uint ConfinedVersion = 3;

    /// <summary>The version for a horde is higher, so that a fulcrum without hordes refuses it.</summary>
    public static uint VersionFor(string horde) => horde.Length == 0 ? Version : 2;

    internal static uint VersionOf(ListBody body) => body.Confined.Count > 0 ? ConfinedVersion : VersionFor(body.Horde);

    internal static ListArtifact Qualify(string horde, ListArtifact artifact) =>
        horde.Length == 0 ? artifact : new(artifact) { Instance = HordeNames.Qualify(horde, artifact.Instance) };

    /// <summary>What a list says of a published program.</summary>
    public static ListArtifact ArtifactOf(MusterRecord record) =>
        new()
        {
            Instance = record.Instance,
            Checksum = record.Checksum,
            Exec = record.Exec,
            Function = record.Function,
            SelfRegistering = record.SelfRegistering,
            Arch = record.Arch,
            Layers = { record.Files },
            Volumes = { record.Volumes },
        };
}
