using Crux.Intent.Lists;
using Crux.Operations.History;
using Crux.Operations.Lists;
using Crux.Operations.Manifests;
using Crux.Operations.Services;
using Crux.Placement;
using Grpc.Core;

namespace Crux.Operations.Trust;

/// <summary>The lists that depend on the signature of a former operator. It names them, and signs them again if that is asked for.</summary>
/// <remarks>It runs after the removal, which must not wait for the store or fail with it: the key may be stolen.</remarks>
/// <param name="former">The key that has just lost its role; null if that was earlier, so that nothing proves which key it was.</param>
internal sealed class OrphanedLists(Session session, string name, string? former)
{
    private const string Effect = "Their instances keep running, but nothing fails over, and their jobs fail.";

    /// <summary>How long a removal waits for the store.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Those that still depend on that signature.</summary>
    public List<string> Left { get; private set; } = [];

    public List<string> TakenOver { get; } = [];

    /// <summary>Finds them, and warns of them.</summary>
    /// <param name="takeOver">The command that signs them again; null if there is none.</param>
    public async Task NameAsync(string? takeOver, CancellationToken cancellationToken)
    {
        var client = new PlacementClient(session);
        try
        {
            Left = await FindAsync(client, DateTime.UtcNow + Patience, cancellationToken);
        }
        catch (RpcException problem) when (!cancellationToken.IsCancellationRequested)
        {
            // Such a node runs no lists.
            if (problem.StatusCode != StatusCode.Unimplemented)
                session.Warn(
                    $"The store does not say which lists {name} has signed. 'crux check' names them when it answers."
                );
        }
        var advice = takeOver is null
            ? "and apply it again"
            : $"and apply it again, or sign all as they are with '{takeOver}'";
        if (Left.Count > 0)
            session.Warn(
                $"Nodes start no new instance of the lists that {name} has signed: {string.Join(", ", Left)}. {Effect} "
                    + $"Review each with 'crux history LIST', {advice}."
            );
    }

    /// <summary>Signs them again as they are, which replaces no instance. Returns what is left to do; null if nothing is.</summary>
    public async Task<string?> TakeOverAsync(CancellationToken cancellationToken)
    {
        var client = new PlacementClient(session);
        List<string> problems = [];
        foreach (var list in await FindAsync(client, deadline: null, cancellationToken))
        {
            try
            {
                await SignAgainAsync(list, cancellationToken);
                TakenOver.Add(list);
                session.Report($"Signed the list '{list}' again.");
            }
            catch (Failure problem)
            {
                problems.Add($"{list}: {problem.Message}");
            }
            catch (RpcException refusal) when (OperatorOrders.IsRefusal(refusal.StatusCode))
            {
                problems.Add($"{list}: {refusal.Status.Detail}");
            }
        }

        Left = await FindAsync(client, deadline: null, cancellationToken);
        problems.AddRange(
            Left.Intersect(TakenOver)
                .Select(list =>
                    $"{list}: a service also runs an earlier version, because its update is under way or was reverted. "
                    + $"Finish or correct that update, or run 'crux rollback {list}'."
                )
        );
        return Left.Count == 0
            ? null
            : $"{name} is removed, but these lists still lack a signature. {Effect} {string.Join(' ', problems)}";
    }

    private async Task<List<string>> FindAsync(
        PlacementClient client,
        DateTime? deadline,
        CancellationToken cancellationToken
    )
    {
        var options = client.Options(cancellationToken);
        using var call = client.Calls.GetLists(new(), deadline is { } limit ? options.WithDeadline(limit) : options);
        var lists = await call.ResponseStream.ReadAllAsync(cancellationToken).ToListAsync(cancellationToken);
        return [.. lists.Where(IsOrphaned).Select(list => list.Name)];
    }

    // In a horde, the key may have another grant.
    private bool IsOrphaned(ListState list) =>
        former is null
            ? list.LacksSignature
            : list.Signers.Contains(former) && (list.LacksSignature || session.Node.Horde.Length == 0);

    private async Task SignAgainAsync(string fullName, CancellationToken cancellationToken)
    {
        // A connection of its own, which is in the list's horde and knows the operators after the removal.
        var horde = HordeNames.HordeOf(fullName) is { Length: > 0 } own ? own : session.Node.Horde;
        using var inHorde = new Session(session.Options with { Horde = horde }, session.Caller);
        await inHorde.ConnectAsync(cancellationToken);
        var client = new PlacementClient(inHorde);
        var (list, revisions) = await ListHistories.ReadAsync(client, HordeNames.LocalOf(fullName), cancellationToken);
        var body = revisions[^1].Body;
        if (body.Name != list.Name || body.Horde != client.Node.Horde)
            throw new Failure(
                ExitCode.Refused,
                $"The node shows another list under the name {fullName}. Run this again on another node, or apply that list from its file."
            );

        var services = AppliedList.Of(body).Services.Select(service => HordeNames.LocalOf(service.Name));
        var manifests = await ManifestClient.ReadPresentAsync(inHorde, services, cancellationToken);
        using var signer = await ManifestSigner.OpenAsync(client.Node, session.KeyPath, cancellationToken);
        var orphaned = manifests.FindAll(it => IsOfFormer(it) || signer.NeedsNewSignature(it));
        var proof = await RevisionProof.OpenAsync(client.Node, session.KeyPath, former, cancellationToken);
        proof.Demand(
            revisions[^1],
            orphaned.ToDictionary(it => it.App, it => it.Manifest!),
            $"crux history {list.Name}"
        );

        var draft = new ListDraft(body) { Manifests = orphaned.ConvertAll(Sign), TakesOver = true };
        using var key = OperatorOrders.Read(session.KeyPath);
        var reply = await ListChanges.SendAsync(client, key, draft, list.Revision, new(), cancellationToken);
        await Waiting.DemandTakenAsync(client, reply, new() { List = list.Name }, cancellationToken);

        ManifestUpdate Sign(PresentManifest present) =>
            new(present, signer.Sign(present.App, present.Manifest!.CopyBody(), present.LastVersion), Secrets: []);
    }

    private bool IsOfFormer(PresentManifest present) =>
        present.Manifest is { } manifest && $"{new Document(manifest.Raw).Signed!.Signer}" == former;
}
