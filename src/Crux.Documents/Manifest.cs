using System.Diagnostics.CodeAnalysis;
using Crux.Contracts;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Google.Protobuf;

namespace Crux.Documents;

/// <summary>One version of an application's settings, as an operator signed it. Immutable, and not to be trusted before <see cref="FindProblem"/> has returned null.</summary>
public sealed class Manifest
{
    private const string Kind = "manifest v1";

    private readonly SignedDocument _document;
    private readonly ManifestBody _body;

    private Manifest(ReadOnlyMemory<byte> raw, SignedDocument document, ManifestBody body)
    {
        (Raw, _document, _body) = (raw, document, body);
        Values = body.Values.ToDictionary(ManifestRules.KeyComparer);
        Secrets = body.Secrets.ToDictionary(ManifestRules.KeyComparer);
    }

    /// <summary>The signed document.</summary>
    public ReadOnlyMemory<byte> Raw { get; }

    /// <summary>The api name of the application.</summary>
    public string App => _body.App;

    /// <summary>Counts changes from 1. Deleting the manifest or restoring a backup sets it back.</summary>
    public long Version => _body.Version;

    /// <summary>When it was signed, by the operator's clock.</summary>
    public long ChangedUnixMs => _body.ChangedUnixMs;

    /// <summary>The id of the operator key that claims to have signed.</summary>
    public Id128 Signer => _document.Signer;

    /// <summary>The plain values, by <see cref="ManifestRules.KeyComparer"/>.</summary>
    public IReadOnlyDictionary<string, string> Values { get; }

    /// <summary>For each secret a reference, which reveals nothing and changes whenever the secret is set.</summary>
    public IReadOnlyDictionary<string, string> Secrets { get; }

    /// <summary>The ids of the nodes that <c>crux secret allow</c> named, or <see cref="ManifestRules.AllNodes"/>.</summary>
    public IReadOnlyList<string> AllowedNodes => _body.AllowedNodes;

    /// <summary>The full names of the services that <c>crux secret allow --service</c> named.</summary>
    public IReadOnlyList<string> AllowedServices => _body.AllowedServices;

    /// <summary>Signs a manifest.</summary>
    /// <exception cref="ArgumentException">It breaks <see cref="ManifestRules"/>.</exception>
    public static Manifest Sign(P256NodeSigner signer, string flockId, ManifestBody body) =>
        TryRead(SignedDocument.Sign(signer, Kind, flockId, body.ToByteArray()), out var manifest)
            ? manifest
            : throw new ArgumentException(ManifestRules.FindProblem(body), nameof(body));

    /// <summary>Reads a well-formed manifest, without checking its signature.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> raw, [NotNullWhen(true)] out Manifest? manifest)
    {
        manifest =
            SignedDocument.TryRead(raw, out var document)
            && ManifestBody.Parser.TryParse(document.Body.Span) is { } body
            && ManifestRules.FindProblem(body) is null
                ? new Manifest(raw, document, body)
                : null;
        return manifest is not null;
    }

    /// <summary>Why it is not to be used for <paramref name="app"/>, as a clause without a full stop; null if an operator signed it for that.</summary>
    public string? FindProblem(string app, string flockId, Func<Id128, OperatorRole> roleOf) =>
        app == App ? _document.FindProblem(Kind, flockId, roleOf) : "it was signed for another application";

    /// <summary>Whether a node gets the secrets even if no list places the application there.</summary>
    public bool Allows(NodeId node) =>
        _body.AllowedNodes.Contains(ManifestRules.AllNodes) || _body.AllowedNodes.Contains(node.ToString());

    /// <summary>Whether the service of this full name may read the secrets.</summary>
    public bool IsSharedWith(string service) => service == App || _body.AllowedServices.Contains(service);

    /// <summary>A copy of the content, to make the next version from.</summary>
    public ManifestBody CopyBody() => _body.Clone();
}
