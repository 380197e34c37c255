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
        if (!request.Force && request.Writes.FirstOrDefault(write => write.Key.StartsWith(InfoLimits.ReservedPrefix, StringComparison.Ordinal)) is not null)
            throw new GroupInfoException(InfoFault.Refused, $"Keys under {InfoLimits.ReservedPrefix} belong to Crux, and a wrong value can stop what runs. Add --force to change one anyway.");
        return system.AskAsync(new Request { Commit = new Command { Conditions = { request.Conditions }, Writes = { request.Writes } } }, context.CancellationToken, context.Deadline);
    }

    public override async Task Watch(WatchRequest request, IServerStreamWriter<Reply> responseStream, ServerCallContext context)
    {
        var cancellation = context.CancellationToken;
        // Asked in any case, so that a store that is missing or down is reported and not waited for.
        var now = (await system.AskAsync(new Request { Status = new StatusRequest() }, cancellation)).Revision;
        var after = request.HasAfterRevision ? request.AfterRevision : now;
        await responseStream.WriteAsync(new Reply { Revision = after }, cancellation);
        await foreach (var batch in system.FollowAsync(request.Prefix, after, GroupInfoSystem.MaxWatches / 2, cancellation))
            await responseStream.WriteAsync(new Reply { Revision = batch.Revision, Batches = { batch } }, cancellation);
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
            status = new StoreStatus { Problem = problem.Status.Detail.Replace(" See 'crux info status'.", "", StringComparison.Ordinal) };
            status.Keepers.AddRange(known.Select(keeper => new KeeperStatus { Keeper = keeper }));
        }
        status.Store = system.Session?.Births.Birth?.Store ?? ByteString.Empty;
        status.Warnings.AddRange(system.Warnings);
        return status;
    }
}
