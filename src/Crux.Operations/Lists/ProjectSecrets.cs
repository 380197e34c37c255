using Crux.Compose;
using Crux.Documents;
using Crux.Operations.Manifests;
using Crux.Operations.Services;
using Crux.Store.Secrets;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Operations.Lists;

/// <summary>Compares a project's secrets with those of the flock, and makes the manifests that set the others. It changes nothing.</summary>
/// <remarks>A secret can't be read back, so the flock's leader compares. Nothing is stored from which a value could be guessed.</remarks>
internal sealed class ProjectSecrets
{
    /// <summary>Release 0.3.0 kept a digest of each secret under this prefix. The next version of a manifest drops them.</summary>
    private const string DigestPrefix = "compose-digest-v1.";

    private readonly PlacementClient _client;
    private readonly ProjectList _list;
    private readonly IReadOnlyList<ServiceSecret> _secrets;
    private readonly Dictionary<string, PresentManifest> _present;
    private HashSet<ServiceSecret> _differing = [];

    private ProjectSecrets(
        PlacementClient client,
        ProjectList list,
        IReadOnlyList<ServiceSecret> secrets,
        List<PresentManifest> present
    )
    {
        _client = client;
        _list = list;
        _secrets = secrets;
        _present = present.ToDictionary(it => it.App);
    }

    /// <summary>Those that the flock lacks, or has with another value.</summary>
    public List<ServiceSecret> Pending => [.. _secrets.Where(it => ReferenceOf(it) is null || _differing.Contains(it))];

    /// <summary>Until <see cref="CompareAsync"/>, each secret that is set counts as unchanged.</summary>
    /// <param name="only">The services that are applied; null for all.</param>
    public static async Task<ProjectSecrets> ReadAsync(
        PlacementClient client,
        ProjectList list,
        IReadOnlySet<string>? only,
        CancellationToken cancellationToken
    )
    {
        var secrets = list.Translation.Secrets.Where(it => only?.Contains(it.Api) != false).ToList();
        var apps = secrets
            .Select(it => it.Api)
            .Union(list.MissingVariables.Select(it => it.Api).Where(api => only?.Contains(api) != false));
        return new(
            client,
            list,
            secrets,
            await ManifestClient.ReadPresentAsync(client.Session, apps, cancellationToken)
        );
    }

    /// <summary>Asks the flock which values differ.</summary>
    public async Task CompareAsync(string keyPath, CancellationToken cancellationToken)
    {
        var set = _secrets.Where(secret => secret.Value is not null && ReferenceOf(secret) is not null).ToList();
        var candidates = set.ConvertAll(secret => (secret.Api, ReferenceOf(secret)!, secret.Value!));
        var matches = await SecretComparison.MatchAsync(_client.Node, keyPath, candidates, cancellationToken);
        _differing = [.. set.Where((_, index) => !matches[index])];
    }

    /// <summary>The same for a preview, which only warns if its key can't compare.</summary>
    public async Task TryCompareAsync(string? keyPath, CancellationToken cancellationToken)
    {
        const string Unknown = "the plan does not show whether the value of a secret has changed.";
        try
        {
            if (keyPath is not null)
                await CompareAsync(keyPath, cancellationToken);
            else if (_secrets.Count > Pending.Count)
                _client.Session.Warn($"Without an operator key, {Unknown}");
        }
        catch (RpcException refusal) when (OperatorOrders.IsRefusal(refusal.StatusCode))
        {
            _client.Session.Warn($"{refusal.Status.Detail} So {Unknown}");
        }
    }

    /// <summary>Ends the command if a secret that the flock holds would become empty or a default, as when <c>.env</c> is missing.</summary>
    public void DemandNoneLost(ProjectState state)
    {
        var pending = Pending.ToLookup(secret => secret.Api);
        var messages = _list.Variables.FindLostSince(state.Source).ToList();
        foreach (
            var own in _list
                .MissingVariables.Where(unset => _present.ContainsKey(unset.Api))
                .GroupBy(unset => unset.Api)
        )
        {
            var unchanged = _secrets.Where(it => it.Api == own.Key).Except(pending[own.Key]).Select(it => it.Key);
            var changed = (_present[own.Key].Manifest?.Secrets.Keys ?? []).Except(unchanged).ToList();

            // The manifest also keeps secrets that the service has stopped reading.
            if (state.Stored.Applied?.Services.FirstOrDefault(it => it.Name == own.Key) is { } running)
                changed.RemoveAll(key =>
                    !running.Lines.Any(line => line.Contains($"${{secret.{key}}}", StringComparison.Ordinal))
                );
            var dropped = changed
                .Except(pending[own.Key].Select(it => it.Key))
                .Where(key => !ServiceSecret.IsShipped(key));
            foreach (var unset in own)
            {
                if (
                    (unset.Key is null ? dropped.FirstOrDefault() : changed.Find(key => key == unset.Key))
                    is not { } lost
                )
                    continue;
                var text =
                    $"{unset.What}, so the service would lose the value of {lost} that the flock holds. "
                    + "Bring .env or that file along. If the change is meant, set the variable or create the file, even if empty.";
                messages.Add(new(MessageKind.Error, unset.Place, unset.Service, "secret would be lost", text));
            }
        }
        ProjectReport.Demand(_client.Session, _list.Translation with { Messages = [.. messages.Distinct()] });
    }

    /// <summary>One for each service that has secrets.</summary>
    /// <param name="keyPath">Null for a preview, whose manifests are not signed and whose secrets are not sealed.</param>
    public async Task<List<ManifestUpdate>> PrepareAsync(string? keyPath, CancellationToken cancellationToken)
    {
        if (_secrets.Count == 0)
            return [];
        var root = (await _client.Node.GetAuthorityAsync(cancellationToken)).Reply.OperatorKey;
        if (keyPath is not null && !P256Keys.IsPublicKey(root.Span))
            throw new Failure(ExitCode.Refused, "The node shows no root key. Ask another node.");
        using var signer = await ManifestSigner.OpenAsync(_client.Node, keyPath, cancellationToken);
        var services = _secrets.Select(secret => _present[secret.Api]).Distinct().ToList();
        var pending = Pending.ToLookup(secret => secret.Api);
        var changing = services.Where(it => pending.Contains(it.App) || signer.NeedsNewSignature(it)).ToHashSet();
        signer.DemandVerified(changing.Where(it => it.Manifest is not null).Select(it => (it.App, it.Manifest!)));
        return [.. services.Select(it => changing.Contains(it) ? Prepare(it) : new(it, Next: null, Secrets: []))];

        ManifestUpdate Prepare(PresentManifest present)
        {
            var body = present.Manifest?.CopyBody() ?? new ManifestBody();
            foreach (var key in body.Values.Keys.Where(IsDigest).ToList())
                body.Values.Remove(key);
            // Otherwise files whose names change with each build would fill the manifest.
            var read = _secrets.Where(it => it.Api == present.App).Select(it => it.Key);
            foreach (var key in body.Secrets.Keys.Where(ServiceSecret.IsShipped).Except(read).ToList())
                body.Secrets.Remove(key);
            List<OpenSecret> secrets = [];
            foreach (var secret in pending[present.App])
            {
                secrets.Add(
                    keyPath is null
                        ? new()
                        : SecretCodec.Seal(_client.Node.Qualify(secret.Api), secret.Value!, root.Span)
                );
                body.Unset(secret.Key);
                body.Secrets[secret.Key] = SecretCodec.ReferenceOf(secrets[^1]);
            }
            return new(present, signer.Sign(present.App, body, present.LastVersion), secrets);
        }
    }

    /// <summary>Whether a value of a manifest is no setting, but a digest of release 0.3.0.</summary>
    public static bool IsDigest(string key) => key.StartsWith(DigestPrefix, StringComparison.Ordinal);

    private string? ReferenceOf(ServiceSecret secret) =>
        _present[secret.Api].Manifest?.Secrets.GetValueOrDefault(secret.Key);
}
