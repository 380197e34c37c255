using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Muster;
using Crux.Operations.Files;
using Crux.Placement;
using Crux.Placement.Muster;
using Crux.Scheduling;
using Google.Protobuf;

namespace Crux.Operations.Services;

/// <summary>Signs the update of a service to a published instance.</summary>
public static class ServiceUpdates
{
    public static async Task<Outcome<ChangeResult>> StartAsync(
        Session session,
        UpdateServiceRequest request,
        CancellationToken cancellationToken
    )
    {
        var (client, keyPath) = (new PlacementClient(session), session.Options.KeyPath);
        var (name, to, wait) = request;
        if (string.IsNullOrEmpty(keyPath))
            throw new Failure(
                ExitCode.Usage,
                $"This needs an operator key: name it with --operator-key FILE or {SessionOptions.KeyVariable}."
            );
        using var key = OperatorOrders.Read(keyPath);
        var (list, running) = (await client.GetListsAsync("", cancellationToken))
            .SelectMany(it => it.Instances.Select(instance => (it, InstanceName.Parse(instance))))
            .FirstOrDefault(it => it.Item2.Api == name);
        if (list is null)
            throw new Failure(
                ExitCode.No,
                $"No list runs '{name}'. {(InstanceName.TryParse(name, out var meant, out _) ? $"Did you mean 'crux update {meant.Api} --to {name}'?" : "'crux lists' shows what the lists run.")}"
            );
        var published = (
            await MusterLookup.ListAsync(client.Node, new ListMusterRequest { Api = name }, cancellationToken)
        )
            .Where(it => !MusterRules.NeedsApproval(it.Record))
            .Select(it => InstanceName.Parse(it.Record.Instance))
            .OrderDescending()
            .ToList();
        var wanted = Choose(running, to, published);
        if (to is null && RevertedBuilds.FindSubstitute(list, wanted.ToString()) is { } staying)
            throw new Failure(ExitCode.No, RevertedBuilds.Explain(wanted.ToString(), staying));
        var record = await MusterLookup.FindAsync(client.Node, keyPath, wanted.ToString(), cancellationToken)
            ?? throw new Failure(ExitCode.No, $"{wanted} was just removed. See 'crux muster {name}'.");
        var flock = (await client.Node.GetAuthorityAsync(cancellationToken)).Reply;
        // Tied to the service's own document if it has one, so that nodes need not fetch the whole list.
        var listed = list.ServiceHashes.ElementAtOrDefault(
            list.Instances.ToList().FindIndex(it => InstanceName.Parse(it).Api == name)
        ) ?? list.Hash;
        var body = new UpdateBody
        {
            Version = ListFormat.VersionFor(client.Node.Horde),
            Horde = client.Node.Horde,
            List = listed,
            Artifact = ListFormat.ArtifactOf(record),
            Newest = published[0].ToString(),
        };
        var document = SignedDocument.Sign(
            key.Signer,
            ListFormat.UpdateKind,
            $"{flock.Bloc}/{flock.Flock}",
            body.ToByteArray()
        );
        var reply = await client.Calls.UpdateAsync(
            new ApplyRequest { Document = ByteString.CopyFrom(document) },
            client.Options(cancellationToken)
        );
        var watched = new StateRequest { Service = name };
        await Waiting.DemandTakenAsync(client, reply, watched, cancellationToken);
        reply.Changed = !wanted.Equals(running);
        var done = reply.Changed
            ? $"Updating {name} from {running} to {wanted}."
            : $"{name} is already set to run {wanted}.";
        return await Waiting.FinishAsync(
            client,
            reply,
            done,
            wait,
            watched,
            new RolloutWait(isRevertWanted: false, wanted.ToString()).OfUpdate,
            cancellationToken
        );
    }

    /// <param name="published">The newest first.</param>
    public static InstanceName Choose(InstanceName running, string? to, List<InstanceName> published)
    {
        const int MaxNamed = 5;
        if (published.Count == 0)
            throw new Failure(
                ExitCode.No,
                $"Nothing is published for {running.Api}. Run 'crux publish PATH --as {running.Api}_VERSION'; an installed program is changed with 'crux apply'."
            );
        if (to is not null)
        {
            return published.Find(instance => instance.ToString() == to || instance.Version == to)
                ?? throw new Failure(
                    ExitCode.No,
                    $"'{to}' is not a published version of {running.Api}; nothing was changed. Publish it first, or choose one of {string.Join(", ", published.Take(MaxNamed))}."
                );
        }
        return published[0].CompareTo(running) < 0
            ? throw new Failure(
                ExitCode.No,
                $"The newest published version, {published[0]}, is older than {running}; nothing was changed. To go back to it, add --to {published[0]}."
            )
            : published[0];
    }
}
