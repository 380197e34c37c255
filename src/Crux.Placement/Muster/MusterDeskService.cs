using Grpc.Core;

namespace Crux.Placement.Muster;

/// <summary>Serves <c>crux publish</c> and <c>crux muster</c>.</summary>
internal sealed class MusterDeskService(MusterStore store) : MusterDesk.MusterDeskBase
{
    public override async Task<PublishReply> Publish(PublishRequest request, ServerCallContext context) =>
        new() { Created = await store.PublishAsync(request.Document.Memory, context.CancellationToken) };

    public override async Task<ListMusterReply> List(ListMusterRequest request, ServerCallContext context)
    {
        if (new[] { request.Horde, request.Api }.FirstOrDefault(name => name.Length > 0 && !NameRules.Holds(name)) is { } wrong)
            throw Invalid($"'{wrong}' is not a name: it needs {NameRules.InWords}.");
        InstanceName? instance = null;
        if (request.Instance.Length > 0 && !InstanceName.TryParse(request.Instance, out instance, out var problem))
            throw Invalid(problem);
        return new ListMusterReply { Entries = { await store.ListAsync(request.Horde, request.Api, instance, context.CancellationToken) } };
    }

    private static RpcException Invalid(string message) => new(new Status(StatusCode.InvalidArgument, message));
}
