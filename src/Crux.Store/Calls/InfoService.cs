using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store.Calls;

/// <summary>Group info's service for <c>crux info</c>.</summary>
internal sealed class InfoService(GroupInfoSystem system) : Info.InfoBase
{
    public override Task<Reply> Get(KeyRequest request, ServerCallContext context) => system.AskAsync(new Request { Get = request.Key }, context.CancellationToken, context.Deadline);

    public override async Task List(KeyRequest request, IServerStreamWriter<Reply> responseStream, ServerCallContext context) =>
        await ReplyStream.WriteAsync(await system.AskAsync(new Request { List = request.Key }, context.CancellationToken, context.Deadline), responseStream, context.CancellationToken);

    public override Task<Reply> Commit(CommitRequest request, ServerCallContext context)
    {
        if (!request.Force && request.Writes.Any(write => write.Key.StartsWith(InfoLimits.ReservedPrefix, StringComparison.Ordinal)))
            throw new GroupInfoException(InfoFault.Refused, $"Keys under {InfoLimits.ReservedPrefix} belong to Crux, and a wrong value can stop what runs. Add --force to change one anyway.");
        return system.AskAsync(new Request { Commit = new Command { Conditions = { request.Conditions }, Writes = { request.Writes } } }, context.CancellationToken, context.Deadline);
    }

    public override async Task Watch(WatchRequest request, IServerStreamWriter<Batch> responseStream, ServerCallContext context)
    {
        await foreach (var batch in system.FollowAsync(request.Prefix, request.AfterRevision, GroupInfoSystem.MaxWatches / 2, context.CancellationToken))
            await responseStream.WriteAsync(batch, context.CancellationToken);
    }

    public override async Task<StoreStatus> GetStatus(StatusRequest request, ServerCallContext context)
    {
        StoreStatus status;
        try
        {
            status = (await system.AskAsync(new Request { Status = request }, context.CancellationToken, context.Deadline)).Status;
        }
        catch (GroupInfoException problem) when (problem.Fault == InfoFault.Unavailable)
        {
            var known = system.Session?.Births.Roster?.Keepers ?? [];
            status = new StoreStatus { Problem = problem.Status.Detail };
            status.Keepers.AddRange(known.Select(keeper => new KeeperStatus { Keeper = keeper }));
        }
        status.Store = system.Session?.Births.Birth?.Store ?? ByteString.Empty;
        status.Warnings.AddRange(system.Warnings);
        return status;
    }
}
