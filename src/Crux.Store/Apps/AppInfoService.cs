using Crux.Node.Systems;
using Crux.Protos.Apps;
using Crux.Services;
using Crux.Services.Trust;
using Crux.Store.State;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Apps;

/// <summary>Group info for local applications: each within its own prefix, and under the trust rules.</summary>
internal sealed class AppInfoService(
    GroupInfoSystem system,
    NodeContext node,
    ILocalNames names,
    RuleBoard rules,
    CallLog log
) : GroupInfo.GroupInfoBase
{
    /// <summary>This service's name in the rules.</summary>
    private const string Target = "group-info";

    public override Task<Pairs> Get(ReadRequest request, ServerCallContext context) =>
        ReadAsync(RootOf(Admit(request.Name, context)), request.Key, isList: false, context);

    public override Task<Pairs> List(ReadRequest request, ServerCallContext context) =>
        ReadAsync(RootOf(Admit(request.Name, context)), request.Key, isList: true, context);

    public override Task<WriteReply> Put(WriteRequest request, ServerCallContext context) =>
        WriteAsync(request, new Write { Value = request.Value }, context);

    public override Task<WriteReply> Delete(WriteRequest request, ServerCallContext context) =>
        WriteAsync(request, new Write(), context);

    public override async Task Watch(
        ReadRequest request,
        IServerStreamWriter<Pairs> responseStream,
        ServerCallContext context
    )
    {
        var caller = Admit(request.Name, context);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        var judging = JudgeAgainAsync();
        try
        {
            await foreach (var update in system.Feed.WatchAsync(RootOf(caller), request.Key, end.Token))
                await responseStream.WriteAsync(update, context.CancellationToken);
        }
        catch (GroupInfoException problem)
        {
            throw Translate(problem);
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            await judging;
        }
        finally
        {
            await end.CancelAsync();
            await judging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task JudgeAgainAsync()
        {
            try
            {
                await foreach (var current in rules.WatchAsync(end.Token))
                    Judge(caller, context.Method, current, isNew: false);
            }
            finally
            {
                await end.CancelAsync();
            }
        }
    }

    private static RpcException Translate(GroupInfoException problem) =>
        new(
            new Status(
                problem.Fault switch
                {
                    InfoFault.Refused => StatusCode.InvalidArgument,
                    InfoFault.Indeterminate => StatusCode.Unknown,
                    _ => StatusCode.Unavailable,
                },
                problem.Message
            )
        );

    /// <summary>The prefix of the caller's keys.</summary>
    private static string RootOf(AppCaller caller) => $"{AppFeed.Prefix}{caller.App}/";

    private AppCaller Admit(string name, ServerCallContext context)
    {
        var caller = AppCaller.Of(name, names, context);
        Judge(caller, context.Method, rules.Current, isNew: true);
        return caller;
    }

    private void Judge(AppCaller caller, string method, RulesInForce current, bool isNew)
    {
        if (current.IsBlind)
            throw new RpcException(
                new Status(StatusCode.Unavailable, "This node has not received the trust rules yet.")
            );
        var (group, horde, name) = (node.Facts.Group, HordeNames.HordeOf(caller.Name), HordeNames.LocalOf(caller.Name));
        var (callersGroup, inRules) =
            horde.Length > 0 ? (horde, $"{horde}/{HordeNames.LocalOf(caller.App)}") : (group, caller.App);
        var verdict = new RuleTable(current.Set.ModeOf(group, Target, null), current.Set.About(group, Target, null))
            .For(callersGroup, name)
            .Judge(method);
        if (isNew && verdict.IsNews)
            log.Add(
                new(callersGroup, name),
                new(group, Target),
                method,
                verdict.Ground == TrustGround.Denied,
                verdict.IsPermitted,
                1
            );
        var problem =
            verdict.IsPermitted ? caller.FindBan(current, node.Facts.Id)
            : verdict.Ground == TrustGround.Denied
                ? $"A rule denies {caller.Name} this call to the store. See 'crux trust rules'."
            : $"No rule allows {caller.Name} this call to the store. Run 'crux trust allow {inRules} {Target}'.";
        if (problem is not null)
            throw new RpcException(new Status(StatusCode.PermissionDenied, problem));
    }

    private async Task<Pairs> ReadAsync(string root, string key, bool isList, ServerCallContext context) =>
        AppFeed.SnapshotOf(
            await AskAsync(isList ? new Request { List = root + key } : new Request { Get = root + key }, context),
            root
        );

    private async Task<WriteReply> WriteAsync(WriteRequest request, Write write, ServerCallContext context)
    {
        var caller = Admit(request.Name, context);
        var root = RootOf(caller);
        // An empty key stays empty, and is refused as such.
        write.Key = request.Key.Length == 0 ? "" : root + request.Key;
        var command = new Command { Writes = { write }, ByApplication = true };
        if (request.HasIfRevision)
            command.Conditions.Add(new Condition { Key = write.Key, Revision = request.IfRevision });
        if (write.HasValue && InfoLimits.FindProblem(command) is null)
            await DemandRoomAsync(caller, write, context);
        var reply = await AskAsync(new Request { Commit = command }, context);
        if (!write.HasValue)
            system.Quota.NoteDelete(caller.App);
        return new WriteReply { Succeeded = reply.Succeeded, Revision = reply.Revision };
    }

    private async Task DemandRoomAsync(AppCaller caller, Write write, ServerCallContext context)
    {
        var bytes = InfoState.SizeOf(write.Key, write.Value);
        var fits = system.Quota.TryReserve(caller.App, bytes, node.Clock.Now())
            ?? system.Quota.ReserveAfterMeasuring(
                caller.App,
                await MeasureAsync(new() { List = RootOf(caller) }),
                bytes,
                node.Clock.Now()
            );
        // A full application can still replace a value with one that is no larger.
        if (!fits && bytes > await MeasureAsync(new() { Get = write.Key }))
        {
            throw new RpcException(
                new Status(
                    StatusCode.InvalidArgument,
                    $"{caller.App} has used its {InfoLimits.MaxAppBytes >> 20} MiB of the store. Delete keys under {RootOf(caller)}, "
                        + "and keep large data in a volume or in S3."
                )
            );
        }

        async Task<long> MeasureAsync(Request read) =>
            (await AskAsync(read, context)).Items.Sum(item => InfoState.SizeOf(item.Key, item.Value));
    }

    private async Task<Reply> AskAsync(Request request, ServerCallContext context)
    {
        try
        {
            return await system.AskAsync(request, context.CancellationToken, context.Deadline);
        }
        catch (GroupInfoException problem)
        {
            throw Translate(problem);
        }
    }
}
