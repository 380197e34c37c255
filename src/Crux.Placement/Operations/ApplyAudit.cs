using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Placement.Commands;
using Grpc.Core;

namespace Crux.Placement.Operations;

/// <summary>What an audit trail says of an apply.</summary>
public static class ApplyAudit
{
    /// <param name="list">Without the horde.</param>
    public static string Describe(ApplyRequest request, string list)
    {
        var command =
            request.RollbackTo > 0 ? $"rollback {list} --to {request.RollbackTo}"
            : request.TakesOver ? $"take over {list}"
            : $"apply {list}";
        var only = string.Concat(request.Only.Select(service => $" --only {service}"));
        return $"{command}{only}{(request.AllowStop ? " --allow-stop" : "")}";
    }

    /// <summary>Records a committed apply under the name of its signer, and returns a warning if that fails.</summary>
    internal static async Task<string[]> RecordAsync(HordeAuditStore audit, ApplyRequest request)
    {
        var document = new Document(request.Document.Memory);
        var list = document.Parse(ListBody.Parser)!;
        var action = audit.ActionOf(list.Horde, document.Signed!.Signer, Describe(request, list.Name));
        try
        {
            await audit.AddAsync(action, AuditTrail.Work, CancellationToken.None);
            return [];
        }
        catch (RpcException problem)
        {
            return [$"The change stands, but 'crux audit' may lack it. {problem.Status.Detail}"];
        }
    }
}
