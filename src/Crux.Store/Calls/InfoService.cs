using Crux.Services.Operator;
using Crux.Store.Recovery;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Calls;

/// <summary>Group info's service for <c>crux info</c>.</summary>
internal sealed class InfoService(GroupInfoSystem system) : Info.InfoBase
{
    private KeeperRecovery Keepers =>
        system.Session?.Recovery
        ?? throw (
            system.Backend is null
                ? GroupInfoSystem.NotSealed()
                : new GroupInfoException(
                    InfoFault.Refused,
                    "The store is in etcd, so there are no store nodes. Use etcd's own tools."
                )
        );

    public override Task<Reply> Get(KeyRequest request, ServerCallContext context) =>
        AuditKeys.Contains(request.Key) && !CallerRole.MayOperate(context)
            ? throw new RpcException(
                new(StatusCode.PermissionDenied, "Reading this key needs the role operate. See 'crux audit'.")
            )
            : system.AskAsync(new Request { Get = request.Key }, context.CancellationToken, context.Deadline);

    public override async Task List(
        KeyRequest request,
        IServerStreamWriter<Reply> responseStream,
        ServerCallContext context
    ) =>
        await WriteAsync(
            await system.AskAsync(new Request { List = request.Key }, context.CancellationToken, context.Deadline),
            responseStream,
            context
        );

    public override Task<Reply> Commit(CommitRequest request, ServerCallContext context)
    {
        if (
            !request.Force
            && request.Writes.Any(write => write.Key.StartsWith(InfoLimits.ReservedPrefix, StringComparison.Ordinal))
        )
            throw new GroupInfoException(
                InfoFault.Refused,
                $"Keys under {InfoLimits.ReservedPrefix} belong to Crux, and a wrong value can stop what runs. Add --force to change one anyway."
            );
        return system.AskAsync(
            new Request
            {
                Commit = new Command { Conditions = { request.Conditions }, Writes = { request.Writes } },
            },
            context.CancellationToken,
            context.Deadline
        );
    }

    public override async Task Watch(
        WatchRequest request,
        IServerStreamWriter<Batch> responseStream,
        ServerCallContext context
    )
    {
        await foreach (
            var batch in system.FollowAsync(
                request.Prefix,
                request.AfterRevision,
                GroupInfoSystem.MaxWatches / 2,
                context.CancellationToken
            )
        )
        {
            // Watchers share a batch, so it is copied.
            var shown = CallerRole.MayOperate(context)
                ? batch
                : new Batch
                {
                    Revision = batch.Revision,
                    Writes = { batch.Writes.Where(write => !AuditKeys.Contains(write.Key)) },
                };
            if (shown.Writes.Count > 0 || batch.Writes.Count == 0)
                await responseStream.WriteAsync(shown, context.CancellationToken);
        }
    }

    public override Task<StoreStatus> GetStatus(StatusRequest request, ServerCallContext context) =>
        request.Local && system.Backend is { } backend
            ? Task.FromResult(backend.Describe())
            : system.GetStatusAsync(context.Deadline, context.CancellationToken);

    public override async Task Salvage(
        StatusRequest request,
        IServerStreamWriter<Reply> responseStream,
        ServerCallContext context
    ) => await WriteAsync(await Keepers.SalvageAsync(context.CancellationToken), responseStream, context);

    public override Task<CheckReply> Check(StatusRequest request, ServerCallContext context) =>
        Keepers.CheckAsync(context.CancellationToken);

    public override async Task<Reply> Restore(
        IAsyncStreamReader<RestorePart> requestStream,
        ServerCallContext context
    ) =>
        new()
        {
            Code = ReplyCode.Ok,
            Succeeded = true,
            Revision = await system.Restorer.RestoreAsync(requestStream.ReadAllAsync(), context.CancellationToken),
        };

    private static Task WriteAsync(Reply listing, IServerStreamWriter<Reply> stream, ServerCallContext context)
    {
        if (!CallerRole.MayOperate(context) && listing.Items.Any(item => AuditKeys.Contains(item.Key)))
        {
            var shown = listing.Items.Where(item => !AuditKeys.Contains(item.Key)).ToList();
            listing.Items.Clear();
            listing.Items.AddRange(shown);
        }
        return ReplyStream.WriteAsync(listing, stream, context.CancellationToken);
    }
}
