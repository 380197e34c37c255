using Crux.Services.Hordes;
using Grpc.Core;

namespace Crux.Placement.Muster;

/// <summary>Serves <c>crux publish</c> and <c>crux muster</c>.</summary>
internal sealed class MusterDeskService(MusterStore store, RecordRemoval removal) : MusterDesk.MusterDeskBase
{
    public override async Task<PublishReply> Publish(PublishRequest request, ServerCallContext context)
    {
        var (record, isCreated) = await store.PublishAsync(request.Document.Memory, context.CancellationToken);
        return new PublishReply
        {
            Created = isCreated,
            Removed = { await removal.TrimAfterAsync(record, context.CancellationToken) },
        };
    }

    public override async Task<ListMusterReply> List(ListMusterRequest request, ServerCallContext context)
    {
        var instance = request.Instance.Length > 0 ? ParseInstance(request.Instance) : null;
        var found = await store.ListAsync(
            Checked(request.Horde),
            Checked(request.Api),
            instance,
            context.CancellationToken
        );
        var reverts =
            request.Api.Length > 0 && found is [var any, ..]
                ? await store.ReadRevertsAsync(any.Record, context.CancellationToken)
                : new();
        var reply = new ListMusterReply();
        foreach (var stored in found)
        {
            var entry = store.Describe(stored);
            entry.RevertedTo = reverts.Reverted.Contains(store.FullNameOf(stored.Record))
                ? HordeNames.LocalOf(reverts.Kept)
                : "";
            reply.Entries.Add(entry);
        }
        return reply;
    }

    public override async Task<RemovedRecords> Remove(RemoveRecordRequest request, ServerCallContext context)
    {
        await removal.RemoveAsync(CallerHorde.Of(context), ParseInstance(request.Instance), context.CancellationToken);
        return new RemovedRecords { Instances = { request.Instance } };
    }

    public override async Task<RemovedRecords> SetRetention(RetentionRule request, ServerCallContext context)
    {
        Checked(request.Api);
        return new RemovedRecords
        {
            Instances = { await removal.SetRuleAsync(CallerHorde.Of(context), request, context.CancellationToken) },
        };
    }

    public override async Task<RetentionRules> ListRetention(ListRetentionRequest request, ServerCallContext context) =>
        new() { Rules = { await removal.ListRulesAsync(CallerHorde.Of(context), context.CancellationToken) } };

    private static string Checked(string name) =>
        name.Length == 0 || NameRules.Holds(name)
            ? name
            : throw Invalid($"'{name}' is not a name: it needs {NameRules.InWords}.");

    private static InstanceName ParseInstance(string text) =>
        InstanceName.TryParse(text, out var instance, out var problem) ? instance : throw Invalid(problem);

    private static RpcException Invalid(string message) => new(new Status(StatusCode.InvalidArgument, message));
}
