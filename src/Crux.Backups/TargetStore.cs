using System.Security.Cryptography;
using System.Text;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Store;
using Crux.Store.Manifests;
using Crux.Store.Secrets;
using Google.Protobuf;

namespace Crux.Backups;

/// <summary>The target in group info. It counts only with the root key's signature, so no member can send the data elsewhere.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class TargetStore(NodeContext node, IGroupInfo info, ManifestSystem manifests)
{
    public const string NoTarget = "No backup target is set. Run 'crux backup target set URL'.";

    private readonly SystemSecrets _secrets = new(node, manifests, BackupKeys.App);

    /// <summary>Null if it is of another version, or damaged.</summary>
    public static TargetRecord? Read(InfoEntry? entry) =>
        entry is not null
        && Messages.TryParse(TargetRecord.Parser, entry.Value) is { Version: BackupKeys.Version } record
            ? record
            : null;

    /// <summary>Null unless the root key has signed it.</summary>
    public Target? Check(ByteString document) =>
        SignedDocument.TryRead(document.Memory, out var signed)
        && signed.FindProblem(BackupKeys.TargetKind, node.Facts.FlockId, node.Operators.RoleOf) is null
        && node.Operators.RoleOf(signed.Signer) == OperatorRole.Root
            ? Messages.TryParse(Target.Parser, signed.Body)
            : null;

    /// <summary>The uuid of this flock, as in <see cref="Snapshot.Flock"/>.</summary>
    public async Task<string> GetFlockAsync(CancellationToken cancellationToken) =>
        $"{(await node.Orders.GetAuthorityAsync(cancellationToken)).Lineage}";

    /// <summary>Fails unless the root key has set a target.</summary>
    public async Task DemandAsync(CancellationToken cancellationToken)
    {
        if (Check((await ReadAsync(cancellationToken)).Document) is null)
            throw new BackupException(NoTarget);
    }

    /// <summary>Only on the leader, because no other node gets the secrets.</summary>
    public async Task<Restic> OpenForReadingAsync(CancellationToken cancellationToken) =>
        await OpenAsync(await ReadAsync(cancellationToken), cancellationToken);

    /// <summary>Also fails unless this flock has claimed the target.</summary>
    public async Task<Restic> OpenForWritingAsync(CancellationToken cancellationToken)
    {
        var record = await ReadAsync(cancellationToken);
        return ClaimRules.MayWrite(record, await GetFlockAsync(cancellationToken))
            ? await OpenAsync(record, cancellationToken)
            : throw new BackupException($"{ClaimRules.Unclaimed} {ClaimRules.Advice}");
    }

    /// <summary>Lets this flock write to the target.</summary>
    public async Task ClaimAsync(CancellationToken cancellationToken)
    {
        var before = await info.GetAsync(BackupKeys.Target, cancellationToken);
        var record = Read(before) ?? throw new BackupException(NoTarget);
        record.Writer = await GetFlockAsync(cancellationToken);
        await CommitAsync(before, [new(BackupKeys.Target, record.ToByteArray())], cancellationToken);
    }

    public Restic Open(NewTarget wanted)
    {
        if (Check(wanted.Document) is not { } target || !target.SecretsHash.Span.SequenceEqual(HashOf(wanted.Secrets)))
            throw new BackupException(
                "The root key has not signed this backup target. Run 'crux backup target set' with it."
            );
        var cache = Path.Combine(node.FlockDirectory, "backup", "cache");
        return new Restic(target, TargetSecrets.Parser.ParseJson(wanted.Secrets), node.Facts.Name, cache);
    }

    /// <param name="wanted">Null removes the target.</param>
    /// <param name="writer">See <see cref="TargetRecord.Writer"/>.</param>
    public async Task ReplaceAsync(NewTarget? wanted, string doubt, string writer, CancellationToken cancellationToken)
    {
        var before = await info.GetAsync(BackupKeys.Target, cancellationToken);
        List<InfoWrite> writes = Read(before) is { } old ? [_secrets.Delete(old.SecretsReference)] : [];
        TargetRecord? record = null;
        if (wanted is not null)
        {
            var (reference, write) = await _secrets.SealAsync(wanted.Secrets, cancellationToken);
            record = new()
            {
                Version = BackupKeys.Version,
                Document = wanted.Document,
                SecretsReference = reference,
                Doubt = doubt,
                Writer = writer,
            };
            writes.Add(write);
        }
        writes.Add(new(BackupKeys.Target, record?.ToByteArray()));
        await CommitAsync(before, writes, cancellationToken);
    }

    private async Task<TargetRecord> ReadAsync(CancellationToken cancellationToken) =>
        Read(await info.GetAsync(BackupKeys.Target, cancellationToken)) ?? throw new BackupException(NoTarget);

    private async Task<Restic> OpenAsync(TargetRecord record, CancellationToken cancellationToken)
    {
        var texts = await _secrets.ReadAsync([record.SecretsReference], cancellationToken);
        return Open(new NewTarget { Document = record.Document, Secrets = texts[record.SecretsReference] });
    }

    private async Task CommitAsync(InfoEntry? before, List<InfoWrite> writes, CancellationToken cancellationToken)
    {
        if (
            !(
                await info.CommitAsync(new([new(BackupKeys.Target, before?.Revision ?? 0)], writes), cancellationToken)
            ).Succeeded
        )
            throw new BackupException("The target has just been changed, so nothing was written. Try again.");
    }

    private static byte[] HashOf(string secrets) => SHA256.HashData(Encoding.UTF8.GetBytes(secrets));
}
