using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Node.Systems;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Pastiche.S3.Keys;

/// <summary>Serves <c>crux s3</c>.</summary>
internal sealed class S3DeskService(NodeContext node, IGroupInfo info, EndpointDirectory endpoints) : S3Desk.S3DeskBase
{
    private const int MaxAttempts = 10;

    public override async Task<EndpointList> ListEndpoints(S3Empty request, ServerCallContext context) =>
        new() { Endpoints = { await endpoints.ListAsync(context.CancellationToken) } };

    public override async Task<KeyList> ListKeys(S3Empty request, ServerCallContext context) =>
        new()
        {
            Keys =
            {
                (await ReadKeysAsync(context.CancellationToken)).Select(key => new SignedKey
                {
                    Document = ByteString.CopyFrom(key.Entry.Value.Span),
                    Signer = node.Operators.NameOf(key.Document.Signer),
                    Problem = ProblemOf(key.Document) ?? "",
                }),
            },
        };

    public override async Task<S3Empty> PutKey(SignedKey request, ServerCallContext context)
    {
        if (!KeyFormat.TryRead(request.Document.Memory, out var document, out var record))
            throw PasticheFault.Invalid(
                "The S3 key is malformed or too large. Compare 'crux --version' with 'fulcrum --version'."
            );
        if (ProblemOf(document) is { } problem)
            throw new RpcException(
                new Status(
                    StatusCode.PermissionDenied,
                    $"The S3 key was not stored: {problem}. See 'crux operator list'."
                )
            );
        InfoWrite[] writes =
        [
            new(KeyFormat.KeysPrefix + record.AccessKey, request.Document.ToByteArray()),
            new(KeyFormat.LockKey, []),
        ];
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var unchanged = new InfoCondition(
                KeyFormat.LockKey,
                (await info.GetAsync(KeyFormat.LockKey, context.CancellationToken))?.Revision ?? 0
            );
            var others = (await ReadKeysAsync(context.CancellationToken)).FindAll(key =>
                key.Record.AccessKey != record.AccessKey
            );
            if (others.Exists(key => key.Record.Name == record.Name))
                throw PasticheFault.Refused(
                    $"There is an S3 key named {record.Name} already. Choose another name, or run 'crux s3 key rm {record.Name}' first."
                );
            if (others.Count >= S3Limits.MaxAccessKeys)
                throw PasticheFault.Refused(
                    $"There are {others.Count} S3 keys, which is the limit. Remove one with 'crux s3 key rm NAME'."
                );
            if ((await info.CommitAsync(new([unchanged], writes), context.CancellationToken)).Succeeded)
                return new S3Empty();
        }
        throw PasticheFault.Refused("The S3 keys kept changing meanwhile. Try again.");
    }

    public override async Task<S3Empty> RemoveKey(KeyName request, ServerCallContext context)
    {
        var named = (await ReadKeysAsync(context.CancellationToken)).FindAll(key => key.Record.Name == request.Name);
        if (named.Count == 0)
            throw new RpcException(
                new Status(StatusCode.NotFound, $"There is no S3 key named {request.Name}. See 'crux s3 key ls'.")
            );
        await info.CommitAsync(
            new([], [.. named.Select(key => new InfoWrite(key.Entry.Key, null))]),
            context.CancellationToken
        );
        return new S3Empty();
    }

    private string? ProblemOf(SignedDocument document) =>
        document.FindProblem(KeyFormat.Kind, node.Facts.FlockId, node.Operators.RoleOf);

    private async Task<List<(InfoEntry Entry, SignedDocument Document, KeyRecord Record)>> ReadKeysAsync(
        CancellationToken cancellationToken
    )
    {
        var keys = new List<(InfoEntry, SignedDocument, KeyRecord)>();
        foreach (var entry in (await info.ListAsync(KeyFormat.KeysPrefix, cancellationToken)).Entries)
        {
            if (KeyFormat.TryRead(entry.Value, out var document, out var record))
                keys.Add((entry, document, record));
        }
        return keys;
    }
}
