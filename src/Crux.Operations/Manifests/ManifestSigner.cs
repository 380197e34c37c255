using System.Security.Cryptography;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;

namespace Crux.Operations.Manifests;

/// <summary>Checks the manifests that a node shows, and signs their next versions.</summary>
internal sealed class ManifestSigner : IDisposable
{
    private readonly NodeConnection _node;
    private readonly OperatorKey? _key;
    private readonly string _flockId;
    private readonly Func<Id128, OperatorRole>? _roles;

    private ManifestSigner(NodeConnection node, OperatorKey? key, string flockId, Func<Id128, OperatorRole>? roles)
    {
        _node = node;
        _key = key;
        _flockId = flockId;
        _roles = roles;
    }

    /// <param name="keyPath">Null for a preview, which checks and signs nothing.</param>
    public static async Task<ManifestSigner> OpenAsync(
        NodeConnection node,
        string? keyPath,
        CancellationToken cancellationToken
    )
    {
        if (keyPath is null)
            return new(node, key: null, flockId: "", roles: null);
        var scrutiny = await node.GetScrutinyAsync(keyPath, cancellationToken);
        var roles = SignerRoles
            .Judge(node.Hordes, scrutiny, keyPath, node, "signed this manifest")
            .RolesIn(node.Horde, HordeRights.Deploy);
        var flockId = $"{scrutiny.Claimed.Reply.Bloc}/{scrutiny.Claimed.Reply.Flock}";
        return new(node, OperatorOrders.Read(keyPath), flockId, roles);
    }

    /// <summary>Why nodes would refuse it, as a clause; null if a present operator has signed it.</summary>
    public string? FindProblem(string app, Manifest manifest) =>
        _roles is null ? null : manifest.FindProblem(_node.Qualify(app), _flockId, _roles);

    /// <summary>Whether nodes refuse it, as that of a removed operator. To sign it again restarts nothing.</summary>
    public bool NeedsNewSignature(PresentManifest present)
    {
        try
        {
            return present.Manifest is { } manifest && FindProblem(present.App, manifest) is not null;
        }
        catch (Failure)
        {
            // This key can't judge the signer, and need not while it signs nothing of this manifest.
            return false;
        }
    }

    /// <summary>Call it before signing anything of these. Otherwise a node could add a value and have the operator sign it.</summary>
    /// <exception cref="Failure">One can't be verified, and the operator does not believe the node.</exception>
    public void DemandVerified(IEnumerable<(string App, Manifest Manifest)> manifests)
    {
        var doubted = manifests.Where(it => FindProblem(it.App, it.Manifest) is not null).ToList();
        if (doubted is not [var (app, first), ..])
            return;
        var others = doubted.Skip(1).Select(it => it.App).ToList();
        var text =
            $"version {first.Version} of {app} can't be verified, because {FindProblem(app, first)}. "
            + (others.Count > 0 ? $"Nor can the manifests of {string.Join(", ", others)}. " : "")
            + $"Review it with 'crux manifest get {app}' on a node that you trust.";
        var hash = SHA256.HashData([.. doubted.SelectMany(it => it.Manifest.Raw.ToArray())]);
        new Doubt(text, Id128.Read(hash)).Raise(_node.Believed);
    }

    /// <summary>Makes the body the version after <paramref name="lastVersion"/>.</summary>
    /// <exception cref="Failure">It breaks the rules of a manifest.</exception>
    public Manifest Sign(string app, ManifestBody body, long lastVersion)
    {
        body.App = _node.Qualify(app);
        body.Version = lastVersion + 1;
        body.ChangedUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        if (ManifestRules.FindProblem(body) is { } problem)
            throw new Failure(ExitCode.Refused, $"Nothing was changed: {problem}.");
        if (_key is not null)
            return Manifest.Sign(_key.Signer, _flockId, body);
        return Manifest.TryRead(SignedBodies.Unsigned(body), out var unsigned)
            ? unsigned
            : throw new InvalidOperationException("A valid manifest can't be read.");
    }

    public void Dispose() => _key?.Dispose();
}
