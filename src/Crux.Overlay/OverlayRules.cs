using Crux.Contracts.Files;
using Crux.Documents;
using Crux.Machines.Flock.Authority;
using Google.Protobuf;

namespace Crux.Overlay;

/// <summary>What an order to update fulcrum must look like. Nodes and the CLI both apply these rules.</summary>
public static class OverlayRules
{
    /// <summary>The kind of an order's <see cref="SignedDocument"/>.</summary>
    public const string Kind = "overlay v1";

    /// <summary>The api under which builds are published, and the name of their executable.</summary>
    public const string Api = "fulcrum";

    /// <summary>Stands for the fulcrum that is installed on each machine.</summary>
    public const string Image = "image";

    /// <summary>The command that a build answers with <see cref="InfoPrefix"/> and its version.</summary>
    public const string InfoCommand = "overlay-info";

    /// <summary>Names the protocol between a build and the image's supervisor.</summary>
    public const string InfoPrefix = "fulcrum overlay 1 ";

    private const int MaxDocumentBytes = 4096;

    /// <summary>Reads a signed order without checking the signature; null if it is malformed.</summary>
    public static OverlayOrder? Read(ByteString raw)
    {
        if (raw.Length > MaxDocumentBytes || !SignedDocument.TryRead(raw.Memory, out var document))
            return null;
        try
        {
            var order = OverlayOrder.Parser.ParseFrom(document.Body.Span);
            return IsWellFormed(order) ? order : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Why the order is not to be obeyed, as a clause; null if the flock's root key signed it.</summary>
    public static string? FindProblem(ByteString raw, string flockId, Func<Id128, OperatorRole> roleOf) =>
        Read(raw) is null || !SignedDocument.TryRead(raw.Memory, out var document) ? "it is malformed"
        : roleOf(document.Signer) != OperatorRole.Root ? "it is not signed with the flock's root key"
        : document.FindProblem(Kind, flockId, roleOf);

    /// <summary>Identifies the build that an order names. Empty for the image, which null also stands for.</summary>
    public static string BuildOf(OverlayOrder? order) =>
        order is { Instance.Length: > 0 } ? $"{order.Instance}@{order.Checksum}" : "";

    /// <summary>The build's name in a sentence.</summary>
    public static string NameOf(OverlayOrder? order) =>
        order is { Instance.Length: > 0 } ? order.Instance : "the installed fulcrum";

    internal static bool IsWellFormed(OverlayOrder order)
    {
        try
        {
            return order is { Sequence: > 0, StartLimitMs: > 0, ConfirmLimitMs: > 0 }
                && (
                    order is { Instance: "", Checksum: "", Exec: "" }
                    || (
                        InstanceName.TryParse(order.Instance, out var name, out _)
                        && name.Api == Api
                        && Checksum.TryParse(order.Checksum, out _, out _)
                        && Path.GetFileName(order.Exec) == Api
                        && ArtifactPath.Normalize(order.Exec) == order.Exec
                    )
                );
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }
}
