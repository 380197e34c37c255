using Crux.Documents;
using Crux.Operations.Info;
using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Manifests;

/// <summary>Reads one application's manifest from a node, and signs its next version.</summary>
internal sealed class ManifestClient(
    Session session,
    NodeConnection node,
    string app,
    string? keyPath,
    CancellationToken cancellationToken
)
{
    /// <summary>How often a change is made anew because another operator was faster.</summary>
    private const int MaxAttempts = 16;

    private const int MaxReadsAtOnce = 16;

    private readonly Store.Wire.Info.InfoClient _info = new(node.Invoker);

    /// <summary>For the session's node and key.</summary>
    public ManifestClient(Session session, string app, CancellationToken cancellationToken)
        : this(session, session.Node, app, session.Options.KeyPath, cancellationToken) { }

    public NodeConnection Node => node;

    public string App => app;

    public ManifestAdmin.ManifestAdminClient Admin { get; } = new(node.Invoker);

    public CallOptions Call => node.WithinElection(cancellationToken);

    public Failure Missing => new(ExitCode.No, $"{app} has no manifest. See 'crux manifest list'.");

    public static IEnumerable<Manifest> ManifestsIn(Reply reply) =>
        reply
            .Items.Select(item => Manifest.TryRead(item.Value.Memory, out var manifest) ? manifest : null)
            .OfType<Manifest>();

    /// <summary>The current manifest, if there is a readable one, and the revision of its key.</summary>
    public async Task<(Manifest? Manifest, long Revision)> FindAsync()
    {
        var reply = await _info.GetAsync(new KeyRequest { Key = ManifestKeys.Current + app }, Call);
        return (ManifestsIn(reply).FirstOrDefault(), reply.Items.FirstOrDefault()?.Revision ?? 0);
    }

    /// <summary>The manifests of several applications, in their order.</summary>
    public static async Task<List<PresentManifest>> ReadPresentAsync(
        Session session,
        IEnumerable<string> apps,
        CancellationToken cancellationToken
    )
    {
        List<PresentManifest> all = [];
        foreach (var some in apps.Chunk(MaxReadsAtOnce))
        {
            var reads = some.Select(app => new ManifestClient(session, app, cancellationToken).ReadPresentAsync());
            all.AddRange(await Task.WhenAll(reads));
        }
        return all;
    }

    /// <summary>The kept versions, oldest first.</summary>
    public async Task<List<Manifest>> GetHistoryAsync()
    {
        var history = await ListHistoryAsync();
        // An apply adds its version to the history after the commit.
        if ((await FindAsync()).Manifest is { } current && history.TrueForAll(it => it.Version < current.Version))
            history.Add(current);
        return history;
    }

    /// <param name="version">Null for the current one.</param>
    public async Task<Manifest> GetAsync(long? version = null) =>
        version is null
            ? (await FindAsync()).Manifest ?? throw Missing
            : (await GetHistoryAsync()).Find(it => it.Version == version)
                ?? throw new Failure(
                    ExitCode.No,
                    $"{app} has no version {version}. See 'crux manifest history {app}'."
                );

    /// <summary>Edits a copy of the current manifest, or of <paramref name="source"/>, and stores it as the next version.</summary>
    /// <param name="isForced">Withdraw the permission also of a service that still reads the secrets.</param>
    public async Task<ManifestChangeJson> ChangeAsync(
        Action<ManifestBody> edit,
        IReadOnlyList<OpenSecret>? secrets = null,
        Manifest? source = null,
        bool isDryRun = false,
        bool isForced = false
    )
    {
        using var signer = await ManifestSigner.OpenAsync(
            node,
            keyPath ?? throw Session.MissingKey(),
            cancellationToken
        );
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var (_, current, revision, lastVersion) = await ReadPresentAsync();
            if ((source ?? current) is { } basis)
                signer.DemandVerified([(app, basis)]);
            var body = (source ?? current)?.CopyBody() ?? new ManifestBody();
            if (source is not null && current is not null && signer.FindProblem(app, current) is null)
            {
                body.LimitAllowedNodes(current.AllowedNodes);
                body.SetAllowedServices(body.AllowedServices.Intersect(current.AllowedServices));
            }
            edit(body);
            var next = signer.Sign(app, body, lastVersion);
            var changes = ManifestDiff.Between(current, next);
            var guard = new StopGuard(session);
            // A secret can't change where a service runs.
            if (
                changes.Count > 0
                && (secrets is null || changes.Exists(it => it.Kind == "value" && !next.Secrets.ContainsKey(it.Key)))
            )
            {
                var query = new StopQuery { Manifest = ByteString.CopyFrom(next.Raw.Span) };
                await (
                    isDryRun ? guard.WarnAsync(query, cancellationToken) : guard.CheckAsync(query, cancellationToken)
                );
            }
            if (isDryRun || (changes.Count == 0 && (current is null || signer.FindProblem(app, current) is null)))
                return Conclude(new(app, current?.Version ?? 0, false, changes), current is null);
            var change = new ManifestChange
            {
                Document = ByteString.CopyFrom(next.Raw.Span),
                BaseRevision = revision,
                Secrets = { secrets ?? [] },
                Force = isForced,
            };
            if ((await Admin.CommitAsync(change, Call)).Succeeded)
            {
                await guard.ConfirmAsync(cancellationToken);
                return Conclude(new(app, next.Version, true, changes), current is null);
            }
        }
        throw new Failure(
            ExitCode.Refused,
            $"Others kept changing the manifest of {app}, so this change was not made. Try again."
        );
    }

    private async Task<PresentManifest> ReadPresentAsync()
    {
        var (current, revision) = await FindAsync();
        var last = current ?? (await ListHistoryAsync()).LastOrDefault();
        return new(app, current, revision, last?.Version ?? 0);
    }

    private async Task<List<Manifest>> ListHistoryAsync() =>
        [.. ManifestsIn(await _info.ListAllAsync(ManifestKeys.HistoryOf(app), Call))];

    private ManifestChangeJson Conclude(ManifestChangeJson change, bool isFirst)
    {
        if (isFirst && TrustParty.ApiOf(app) is { } api)
            session.Warn(
                $"{app} looks like a version. All versions read the manifest of their api, which would be {api}."
            );
        return change;
    }
}
